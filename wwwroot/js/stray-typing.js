// Ignores the rest of a text whose field has vanished while the user was typing. Its keys would otherwise act as shortcuts of the list.
// A pause does not prove that the user has noticed, so this lasts until they choose another place.
"use strict";
(() => {
  const note = "The field closed because its row moved or was deleted, so the page ignores your typing. Click, or press Escape, to continue.";
  const choosesPlace = /^(Escape|Tab|F2|ArrowUp|ArrowDown)$/;
  const editsText = /^(.|Enter|Backspace|Delete|Dead|Home|End|ArrowLeft|ArrowRight)$/u;
  let isIgnoring = false;

  function end() {
    isIgnoring = false;
    if (webetcdMessages.shown() === note) {
      webetcdMessages.say("");
    }
  }

  window.addEventListener("keydown", (event) => {
    if (!isIgnoring) {
      return;
    }
    const shortcut = webetcdKeyboard.shortcut(event);
    const isTyping = shortcut ? /^(a|enter|backspace|delete)$/.test(shortcut) : editsText.test(event.key);
    // Escape would have discarded the text, and must not close an open key instead.
    if (isTyping || event.key === "Escape") {
      event.preventDefault();
      event.stopImmediatePropagation();
    }
    if (choosesPlace.test(event.key)) {
      end();
    } else if (isTyping) {
      webetcdMessages.say(note);
    }
  }, true);
  window.addEventListener("pointerdown", () => { isIgnoring = false; }, true);
  // The note goes only with the click, because its Dismiss button must stay in place until then.
  window.addEventListener("click", end);
  window.addEventListener("popstate", end);
  window.addEventListener("focusin", ({ target }) => target.matches?.("input, textarea") && end());

  window.webetcdStrayTyping = { ignore: () => { isIgnoring = true; } };
})();
