// Adds the files of a page, and recovers if the node stops before they have arrived. start.js then takes over.
"use strict";
(() => {
  const countKey = "webetcd-failed-loads";
  const mostRetries = 3;
  const checkMs = 5000;
  const { here, show } = webetcdMembers;
  const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

  // How often in a row this tab has loaded a page again that never became live.
  let failedLoads = mostRetries;
  try {
    failedLoads = Number(sessionStorage.getItem(countKey));
  } catch { /* Without storage, a loop could not be noticed. */ }

  // The login and the page of a move have no node to leave.
  let isWatched = document.querySelector("meta[name=webetcd-node]") !== null;
  let isInDoubt = false;
  let checking = null;

  const mayRetry = () => failedLoads < mostRetries;
  // Without drafts.js, only its field has the text.
  const hasText = () => document.querySelector("[data-early-input]") !== null;
  const isCutShort = () => document.readyState !== "loading" && !document.querySelector("link[data-last]");

  function store(count) {
    failedLoads = count;
    try {
      sessionStorage.setItem(countKey, count);
    } catch { /* See above. */ }
  }

  function reload() {
    isWatched = false;
    if (!("live" in document.documentElement.dataset)) {
      store(failedLoads + 1);
    }
    location.reload();
  }

  function moveTo(member) {
    isWatched = false;
    const { user } = webetcdSession;
    let drafts = [];
    try {
      drafts = webetcdSession.takeDrafts(user).flatMap((kept) => kept.drafts);
    } catch { /* Without storage there are no drafts. */ }
    show(`${here} does not answer. Switching to ${member.name}…`);
    webetcdMembers.post(member.origin, JSON.stringify({ from: here, theme: webetcdTheme.current(), user, drafts }), "");
  }

  async function leaveSilentNode() {
    const member = await webetcdMembers.findOther();
    const takes = member && await webetcdMembers.takesPages(member);
    const links = member ? [member] : await webetcdMembers.findLessRestricted();
    if (isWatched && takes && !hasText()) {
      moveTo(member);
    } else if (isWatched) {
      show(`${here} does not answer, so this page has not finished loading. What you see may be out of date. Trying again…`, links, hasText());
    }
  }

  async function askNodes() {
    if (!await webetcdMembers.answers()) {
      isInDoubt = true;
      await leaveSilentNode();
    } else if (isInDoubt || isCutShort()) {
      const answer = await webetcdMembers.askOwnNode();
      isInDoubt = !answer;
      if (isWatched && answer && (answer === "restarted" || isCutShort()) && mayRetry() && !hasText()) {
        reload();
      }
    }
  }

  const check = () => isWatched && (checking ??= askNodes().finally(() => { checking = null; }));
  const timer = setInterval(check, checkMs);

  const append = (tag, properties) => new Promise((resolve) => {
    const element = Object.assign(document.createElement(tag), properties);
    // start.js starts Blazor.
    element.setAttribute("autostart", "false");
    element.addEventListener("load", () => resolve(true));
    element.addEventListener("error", () => {
      element.remove();
      resolve(false);
    });
    document.head.append(element);
  });

  // Resolves to true when the file is there, and to false if it is refused.
  async function add(tag, properties) {
    const address = properties.src ?? properties.href;
    for (let attempt = 0; !await append(tag, properties); attempt++) {
      const request = { method: "HEAD", cache: "no-store", signal: AbortSignal.timeout(checkMs) };
      const { status, ok } = await fetch(address, request).catch(() => ({}));
      // A proxy answers with 502 to 504 while its node is down.
      if (status >= 400 && status < 500) {
        show(`A file of this page was refused with status ${status}, so the page does not work fully: ${new URL(address, document.baseURI).pathname}`);
        return false;
      }
      isInDoubt = true;
      await check();
      await wait(Math.min(250 * 2 ** attempt, ok ? 30000 : 3000));
    }
    return true;
  }

  window.webetcdLoading = {
    addScript: (src) => add("script", { src }),
    addStyles: (href) => add("link", { rel: "stylesheet", href }),
    reload,

    // Whether a page may load again on a mere suspicion. A proxy can make every load fail.
    mayRetry,

    // Await it before loading again a page that was never live.
    backOff: () => wait(failedLoads === 0 ? 0 : Math.min(500 * 2 ** failedLoads, 30000)),

    started() {
      isWatched = false;
      clearInterval(timer);
    },

    live: () => store(0),
  };
})();
