// What the dashboard and its login page both know about the browser's session.
"use strict";
(() => {
  const signOutKey = "webetcd-signs-out";
  const arrivalKey = "webetcd-moved-as";
  const draftsKey = "webetcd-drafts";
  const signedIn = document.querySelector("meta[name=webetcd-user][data-query]");
  const keyOf = (user) => `${draftsKey}:${user}`;

  function take(key) {
    const text = sessionStorage.getItem(key);
    sessionStorage.removeItem(key);
    return text;
  }

  // Another user's drafts wait under that user's name. Returns the text of any other drafts.
  function setAside(user) {
    const text = take(draftsKey);
    const owner = JSON.parse(text)?.user;
    if (owner && owner !== user) {
      sessionStorage.setItem(keyOf(owner), text);
      return null;
    }
    return text;
  }

  window.webetcdSession = {
    // The user for whom the page was rendered; empty without authentication.
    user: signedIn?.content ?? "",

    // The node refuses a request with this query if the browser's cookie is another user's.
    query: signedIn?.dataset.query ?? "",

    // The user who has clicked "Sign out" on the page before, or an empty text if unknown; else null. The node may have asked before it signs out.
    signedOut: null,

    // The address of this page without its origin and without the path base of a proxy. The login escapes backslashes.
    pathHere: () => (location.pathname + location.search).replaceAll("\\", "%5C").slice(new URL(document.baseURI).pathname.length - 1),

    // Loads the login page with the browser's present cookie. Returns its main element, or null without an answer.
    async read(address = "ui/login") {
      try {
        const response = await fetch(address, { cache: "no-store", signal: AbortSignal.timeout(10000) });
        return new DOMParser().parseFromString(await response.text(), "text/html").querySelector("main[data-session]");
      } catch {
        return null;
      }
    },

    // Hides the page, and lets the user choose between a sign-in and the session that the browser has.
    askForUser() {
      document.documentElement.style.visibility = "hidden";
      location.replace(new URL(`ui/login?to=${encodeURIComponent(this.pathHere())}&new=1`, document.baseURI));
    },

    // The next page asks if it is another user's. Two tabs can move to one host at once, and the last cookie wins.
    expectUser: (user) => sessionStorage.setItem(arrivalKey, user),

    // Removes and returns what earlier pages of this tab have stored for a user, the latest first.
    takeDrafts: (user) => [setAside(user), take(keyOf(user))].filter(Boolean).map((text) => JSON.parse(text)),

    storeDrafts(kept) {
      setAside(kept.user);
      sessionStorage.setItem(draftsKey, JSON.stringify(kept));
    },

    // What the last page has stored, for any user; else null.
    lastDrafts: () => JSON.parse(sessionStorage.getItem(draftsKey)),

    deleteDrafts(user) {
      if (user) {
        this.takeDrafts(user);
      } else {
        take(draftsKey);
      }
    },
  };

  try {
    webetcdSession.signedOut = take(signOutKey);
    const expected = take(arrivalKey);
    if (expected && signedIn && expected !== signedIn.content) {
      webetcdSession.askForUser();
    }
  } catch { /* Without storage there are no drafts to delete. */ }

  document.addEventListener("submit", (event) => {
    if (event.target.getAttribute("action")?.endsWith("ui/logout")) {
      const user = webetcdSession.user || document.querySelector("main").dataset.user || webetcdSession.signedOut || "";
      try {
        sessionStorage.setItem(signOutKey, user);
      } catch {
        // The storage is full or disabled. No draft may outlast a sign-out.
        webetcdSession.deleteDrafts(user);
      }
    }
  });
})();
