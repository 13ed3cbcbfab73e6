// Runs on the login page: finds a session that the request lacked, and says what happened to the page that was open before.
"use strict";
(() => {
  const page = document.querySelector("main");

  // An accepted password redirects to a page, and that page redirects back here if the request has no session cookie.
  const redirects = performance.getEntriesByType("navigation")[0]?.redirectCount ?? 0;
  const isFromLogin = document.referrer.split("?")[0] === location.origin + location.pathname;
  if (page.dataset.session === "none" && isFromLogin && redirects >= 2) {
    const problem = document.createElement("p");
    problem.className = "notice notice--error sign-in__notice";
    problem.setAttribute("role", "alert");
    problem.textContent = "The password was accepted, but the session cookie did not come back. "
      + "Allow cookies for this site, and sign in again. If they are allowed, a proxy may remove them.";
    page.querySelector("h1").after(problem);
  }

  // A link from another site comes without the session cookie. A request of this page has it.
  if (page.dataset.session === "none" && webetcdSession.signedOut === null && !page.querySelector("[role=alert]")) {
    webetcdSession.read(location.href).then((again) => {
      if (again?.dataset.session === "valid") {
        document.title = again.ownerDocument.title;
        page.replaceWith(again);
      }
    });
  }

  const quorumCheckMs = 2000;
  async function awaitQuorum(notice) {
    const again = await webetcdSession.read();
    if (again && !again.querySelector("#no-quorum")) {
      notice.remove();
    } else {
      setTimeout(awaitQuorum, quorumCheckMs, notice);
    }
  }
  document.querySelectorAll("#no-quorum").forEach((notice) => setTimeout(awaitQuorum, quorumCheckMs, notice));

  const note = document.getElementById("moved");
  let kept = null;
  try {
    if (webetcdSession.signedOut !== null && page.dataset.session !== "valid") {
      webetcdSession.deleteDrafts(webetcdSession.signedOut);
    }
    kept = webetcdSession.lastDrafts();
  } catch { /* Without storage there is nothing to say. */ }
  if (!note || !kept) {
    return;
  }
  const hasDrafts = Array.isArray(kept.drafts) && kept.drafts.some((item) => !item?.quiet);
  const draft = hasDrafts ? "; your draft is kept" : "";
  if (kept.from) {
    note.textContent = `${kept.from} stopped answering. Sign in on ${note.dataset.node} to continue${draft}.`;
  } else if (hasDrafts) {
    note.textContent = "Sign in again to continue; your draft is kept.";
  }
  note.hidden = note.textContent === "";

  // The draft returns only for the user who wrote it.
  const name = document.querySelector("input[name=name]");
  if (name && kept.user && name.value === "") {
    name.value = kept.user;
    document.querySelector("input[name=password]").focus();
  }
})();
