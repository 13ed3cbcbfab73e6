// Runs on the short page with which a member takes over a page of another member: stores the unsaved text, then opens the view.
"use strict";
(async () => {
  const retryMs = 1000;
  const contentOf = (name) => document.querySelector(`meta[name=${name}]`).content;
  const target = new URL(contentOf("webetcd-target"), document.baseURI);
  let owner = contentOf("webetcd-user");
  try {
    const { from, theme, user, drafts } = JSON.parse(contentOf("webetcd-page"));
    owner ||= user;
    webetcdTheme.choose(theme);
    webetcdSession.storeDrafts({ address: target.pathname + target.search, from, user: owner, drafts });
    webetcdSession.expectUser(owner);
  } catch { /* Without storage there are no drafts. */ }

  // The cookie of this host may be another user's. The form of another site comes without it, so only a request of this page can tell.
  const [login, receipt] = [contentOf("webetcd-login"), contentOf("webetcd-receipt")];
  const begin = () => fetch("ui/login", { method: "POST", body: new URLSearchParams({ receipt }), signal: AbortSignal.timeout(10000) });
  const reach = () => (receipt ? begin().then(() => true, () => false) : webetcdMembers.answers());

  // A member that has just stopped would leave the browser at its error page.
  while (!await reach()) {
    webetcdMembers.show("This member has stopped answering too. The page continues when it is back, and keeps what you were typing.");
    await new Promise((resolve) => setTimeout(resolve, retryMs));
  }
  const cookieUser = login && owner ? (await webetcdSession.read())?.dataset.user : "";
  location.replace(cookieUser === "" || cookieUser === owner ? target : new URL(login, document.baseURI));
})();
