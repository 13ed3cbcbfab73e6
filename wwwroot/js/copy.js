// The copy buttons. Browsers offer their clipboard API only over HTTPS and on localhost.
"use strict";
(() => {
  // The older command works on every page, but only during a click, and in some browsers only with a selection.
  function copyByCommand(text, button) {
    const field = document.createElement("textarea");
    field.className = "visually-hidden";
    field.readOnly = true;
    field.value = text;
    // A field would change the line ends of the text.
    field.addEventListener("copy", (event) => {
      event.clipboardData.setData("text/plain", text);
      event.preventDefault();
    });
    // Everything outside an open dialog is inert.
    button.after(field);
    field.focus({ preventScroll: true });
    field.select();
    const isCopied = document.execCommand("copy");
    field.remove();
    button.focus({ preventScroll: true });
    return isCopied;
  }

  function answer(button, word, ms) {
    button.dataset.copied = word;
    setTimeout(() => delete button.dataset.copied, ms);
  }

  async function copy(button) {
    const shown = button.closest("[data-copy-scope], .command")?.querySelector("pre");
    const text = "orderMark" in button.dataset ? "\uFEFF" + button.dataset.copy : button.dataset.copy || shown?.textContent || "";
    const isCopied = navigator.clipboard
      ? await navigator.clipboard.writeText(text).then(() => true, () => copyByCommand(text, button))
      : copyByCommand(text, button);
    if (isCopied) {
      answer(button, "copied", 1500);
    } else if (shown && (!button.dataset.copy || button.closest(".command"))) {
      getSelection().selectAllChildren(shown);
      answer(button, "press Ctrl+C", 8000);
    } else {
      answer(button, "the browser does not allow copying", 8000);
    }
  }

  document.addEventListener("click", (event) => {
    const button = event.target.closest?.("[data-copy]");
    if (button) {
      copy(button);
    }
  }, true);
})();
