// Runs on the short page with which a member takes over a page of another member: stores the unsaved text, then opens the view.
"use strict";
(async () => {
  const contentOf = (name) => document.querySelector(`meta[name=${name}]`).content;
  const target = new URL(contentOf("webetcd-target"), document.baseURI);
  let owner = contentOf("webetcd-user");
  try {
    const { from, theme, user, drafts } = JSON.parse(contentOf("webetcd-page"));
    owner ||= user;
    webetcdTheme.choose(theme);
    sessionStorage.setItem("webetcd-drafts", JSON.stringify({ address: target.pathname + target.search, from, user: owner, drafts }));
  } catch { /* Without storage there are no drafts. */ }
  webetcdKeepTimeZone();

  // The cookie of this host may be another user's. The form of another site comes without it, so only a request of this page can tell.
  const login = contentOf("webetcd-login");
  const cookieUser = login && owner ? (await webetcdSession.read())?.dataset.user : "";
  location.replace(cookieUser === "" || cookieUser === owner ? target : new URL(login, document.baseURI));
})();
