// Members that got their addresses after the page was loaded. Its Content-Security-Policy forbids requests to them, so it cannot move there.
// The page therefore loads once more, at a moment when that costs the user nothing. Until then, start.js links to them if its node fails.
//
// data-stays  Marks work or a result that a reload would lose.
"use strict";
(() => {
  const storageKey = "webetcd-reloaded-for";
  const checkMs = 1000;
  // A reload between two clicks would lose the second one.
  const quietMs = 3000;
  const unfinished = [
    "[data-stays]", "dialog[open]", "[data-result]:not([data-success])", "[data-early-input]", "form-draft[data-changed]", ".bulk", ".plan",
    ".undo", ".trace__result", "#messages > [role]:not([hidden], #blazor-error-ui, #moved)",
  ].join();

  const known = [location.origin, ...webetcdMembers.others.map((member) => member.origin)];
  const edited = new Set();
  let later = [];
  let reloadedFor = [];
  let usedAt = -quietMs;
  let timer = 0;

  // Behind a proxy, another member may serve the next page, and leave out the same origin again.
  try {
    reloadedFor = sessionStorage.getItem(storageKey)?.split(" ") ?? [];
    sessionStorage.removeItem(storageKey);
  } catch { /* Without storage, the page does not reload. */ }

  const forgetRemoved = () => [...edited].filter((field) => !field.isConnected).forEach((field) => edited.delete(field));

  document.addEventListener("input", ({ target }) => {
    forgetRemoved();
    edited.add(target);
  }, true);
  for (const type of ["pointerdown", "keydown", "wheel"]) {
    document.addEventListener(type, () => { usedAt = performance.now(); }, { capture: true, passive: true });
  }

  function isIdle() {
    forgetRemoved();
    return webetcdActions.isConnected() && webetcdActions.pendingSince() === undefined && performance.now() - usedAt > quietMs
      && edited.size === 0 && !document.querySelector(unfinished);
  }

  async function check() {
    const isDue = () => later.some((member) => !reloadedFor.includes(member.origin));
    // A node that has just failed would leave the browser at its error page, and the cookie may be another user's by now.
    if (isDue() && isIdle() && ["page", "restarted"].includes(await webetcdMembers.askOwnNode()) && isIdle()) {
      try {
        sessionStorage.setItem(storageKey, later.map((member) => member.origin).join(" "));
        location.reload();
      } catch { /* The links remain. */ }
      return;
    }
    timer = isDue() ? setTimeout(check, checkMs) : 0;
  }

  window.webetcdLaterMembers = {
    list: () => later,

    // Called by the page with the name, the origin and the rule for a move of each other member, in turn.
    set(fields) {
      const members = fields.flatMap((name, index) =>
        (index % 3 === 0 ? [{ name, origin: new URL(fields[index + 1]).origin, moves: fields[index + 2] }] : []));
      for (const other of webetcdMembers.others) {
        other.moves = members.find((member) => member.origin === other.origin)?.moves ?? other.moves;
      }
      later = members.filter((member) => !known.includes(member.origin) && member.moves !== "never");
      timer ||= setTimeout(check, checkMs);
    },
  };
})();
