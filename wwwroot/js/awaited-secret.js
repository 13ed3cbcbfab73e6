// Keeps a dialog open from the submit that creates a secret until the answer or the error. The secret would otherwise be lost with the dialog.
// Without an answer in time, or without the connection, the dialog can be closed again, and says what may have been created.
//
// data-unanswered   The hidden note in such a form. The form also needs data-answers (waiting.js).
// data-kept-open    Set on the dialog meanwhile.
"use strict";
(() => {
  const longestWaitMs = 20_000;
  // The submit without an answer: its form, its dialog, its note, and its timer.
  let awaited = null;

  const isKeptOpen = () => Boolean(awaited?.dialog.hasAttribute("data-kept-open"));

  function release({ isAnswered }) {
    if (awaited) {
      clearTimeout(awaited.timer);
      awaited.dialog.removeAttribute("data-kept-open");
      awaited.note.hidden = isAnswered;
      awaited = isAnswered ? null : awaited;
    }
  }

  function refuse(event) {
    event.preventDefault();
    event.stopImmediatePropagation();
  }

  const observer = new MutationObserver(() => {
    if (!awaited?.form.isConnected || awaited.form.dataset.answers !== awaited.answers) {
      release({ isAnswered: true });
      observer.disconnect();
    }
  });

  window.addEventListener("submit", ({ target: form }) => {
    const note = form.querySelector("[data-unanswered]");
    if (note && webetcdActions.isConnected()) {
      release({ isAnswered: true });
      const timer = setTimeout(() => release({ isAnswered: false }), longestWaitMs);
      awaited = { form, note, timer, dialog: form.closest("dialog"), answers: form.dataset.answers };
      awaited.dialog.setAttribute("data-kept-open", "");
      observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ["data-answers"] });
    }
  }, true);

  // Browsers let a page refuse the cancel event only once in a row, so the key is refused too.
  window.addEventListener("keydown", (event) => event.key === "Escape" && isKeptOpen() && refuse(event), true);
  window.addEventListener("cancel", (event) => event.target === awaited?.dialog && isKeptOpen() && refuse(event), true);
  window.addEventListener("click", (event) => event.target.closest?.("[data-kept-open] :is(a, button)") && refuse(event), true);
  document.addEventListener("webetcd:down", () => release({ isAnswered: false }));
})();
