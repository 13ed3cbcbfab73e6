// What the dashboard and its login page both know about the browser's session.
"use strict";
(() => {
  const signOutKey = "webetcd-signs-out";

  window.webetcdSession = {
    // Whether this page follows a click on "Sign out". The node may have asked before it signs out.
    followsSignOut: false,

    // Loads the login page with the browser's present cookie. Returns its main element, or null without an answer.
    async read(address = "ui/login") {
      try {
        const response = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(10000) });
        return new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main[data-session]");
      } catch {
        return null;
      }
    },
  };

  try {
    webetcdSession.followsSignOut = sessionStorage.getItem(signOutKey) !== null;
    sessionStorage.removeItem(signOutKey);
  } catch { /* Without storage there are no drafts to delete. */ }

  document.addEventListener("submit", (event) => {
    if (event.target.getAttribute("action")?.endsWith("ui/logout")) {
      try {
        sessionStorage.setItem(signOutKey, "1");
      } catch {
        // The storage is full or disabled. No draft may outlast a sign-out.
        sessionStorage.removeItem("webetcd-drafts");
      }
    }
  });
})();
