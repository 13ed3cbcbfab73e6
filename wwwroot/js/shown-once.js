// Keeps a page open while a dialog has a secret that is shown only once. Only a sign-out, or another user's sign-in, ends it earlier.
//
// data-shown-once  Marks a dialog that has such a secret, or is about to.
// data-close       Closes its dialog, also without a connection.
"use strict";
(() => {
  const checkMs = 2000;
  const { user } = webetcdSession;
  const openDialog = () => document.querySelector("dialog[open][data-shown-once]");

  // A page without a user has had no login that could end.
  async function hasUserLeft() {
    const { session, user: present } = (user && await webetcdSession.read())?.dataset ?? {};
    return session === "none" || (session === "valid" && present !== user);
  }

  document.addEventListener("click", ({ target }) => target.closest?.("[data-close]")?.closest("dialog").close());

  window.webetcdShownOnce = {
    isOpen: () => Boolean(openDialog()),

    // Resolves when the page may be left.
    async released() {
      for (let dialog = openDialog(); dialog; dialog = openDialog()) {
        await new Promise((resolve) => {
          const done = () => {
            dialog.removeEventListener("close", done);
            resolve();
          };
          dialog.addEventListener("close", done);
          hasUserLeft().then((hasLeft) => {
            if (hasLeft) {
              dialog.close();
            }
            setTimeout(done, checkMs);
          });
        });
      }
    },
  };
})();
