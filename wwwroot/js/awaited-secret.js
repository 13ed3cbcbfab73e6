// Keeps a dialog open from the submit that creates a secret until the answer or the error. The secret would otherwise be lost with the dialog.
// Without an answer in time, or without the connection, the dialog can be closed again, and says what may have been created.
// It runs before forms.js, so that a refused click does not count as an action.
//
// data-unanswered   The hidden note in such a form. The form also needs data-answers (waiting.js).
// data-kept-open    Set on the dialog meanwhile.
"use strict";
(() => {
  const longestWaitMs = 20_000;
  // The submit without an answer: its form, its dialog, its note, and its timer.
  let awaited = null;

  const isKeptOpen = () => Boolean(awaited?.dialog.hasAttribute("data-kept-open"));

  // The note is shown unless the outcome of the submit is known.
  function release({ isKnown }) {
    if (awaited) {
      clearTimeout(awaited.timer);
      awaited.dialog.removeAttribute("data-kept-open");
      awaited.note.hidden = isKnown;
      awaited = isKnown ? null : awaited;
    }
  }

  function refuse(event) {
    event.preventDefault();
    event.stopImmediatePropagation();
  }

  const observer = new MutationObserver(() => {
    if (!awaited?.form.isConnected || awaited.form.dataset.answers !== awaited.answers) {
      release({ isKnown: true });
      observer.disconnect();
    }
  });

  window.addEventListener("submit", ({ target: form }) => {
    const note = form.querySelector("[data-unanswered]");
    if (note && !isKeptOpen() && webetcdActions.isConnected()) {
      release({ isKnown: true });
      const timer = setTimeout(() => release({ isKnown: false }), longestWaitMs);
      awaited = { form, note, timer, dialog: form.closest("dialog"), answers: form.dataset.answers };
      awaited.dialog.setAttribute("data-kept-open", "");
      observer.observe(document.body, { subtree: true, childList: true, attributeFilter: ["data-answers"] });
    }
  }, true);

  // Browsers let a page refuse the cancel event only once in a row, so the key is refused too.
  window.addEventListener("keydown", (event) => event.key === "Escape" && isKeptOpen() && refuse(event), true);
  window.addEventListener("cancel", (event) => event.target === awaited?.dialog && isKeptOpen() && refuse(event), true);
  window.addEventListener("click", (event) => event.target.closest?.("[data-kept-open] :is(a, button)") && refuse(event), true);
  // Back cannot be refused, and may close the dialog even after its answer has arrived.
  const warn = () => isKeptOpen() && webetcdMessages.say(awaited.note.textContent.trim());
  window.addEventListener("popstate", warn);
  window.addEventListener("close", (event) => event.target === awaited?.dialog && warn(), true);
  // A submit that has never left the browser has created nothing, and actions.js says so.
  document.addEventListener("webetcd:down", () => isKeptOpen() && release({ isKnown: webetcdActions.shownLoss() === "not-sent" }));
})();
