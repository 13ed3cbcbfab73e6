// Asks the page's own node and the other members, and moves the page. It is a part of head.js, because a node can stop before the other scripts arrive.
"use strict";
(() => {
  const processHeader = "WebEtcd-Process";
  const readyMs = 300;
  const node = document.querySelector("meta[name=webetcd-node]");
  // "moves" is a result of MoveRule.cs.
  const others = [...document.querySelectorAll("meta[name=webetcd-member]")]
    .map(({ content, dataset: { name, cluster, moves } }) => ({ origin: new URL(content).origin, name, cluster, moves }))
    .filter((member) => member.origin !== location.origin);

  const probe = (member, path, mode) =>
    fetch(member.origin + path, { mode, credentials: "omit", cache: "no-store", referrerPolicy: "no-referrer", signal: AbortSignal.timeout(1500) });
  const ready = (member) => probe(member, "/readyz", "cors").then((response) => (response.ok ? member : Promise.reject(new Error("not ready"))));
  // Any answer counts, also one that CORS hides. The page of that member then shows its state.
  const alive = (member) => probe(member, "/livez", "no-cors").then(() => member);

  // A member that has restarted may have other restrictions than it has reported.
  async function confirmed(member) {
    const expected = member.moves;
    if (expected !== "always" && (await probe(member, "/ui/move", "cors")).headers.get(processHeader) !== expected) {
      throw new Error("another process");
    }
    return member;
  }

  window.webetcdMembers = {
    here: node?.content || "this node",
    others,
    ready,
    alive,

    // Whether the own node answers. Any status counts: a page whose connection is refused would only be refused again after a reload.
    answers: () => fetch("livez", { cache: "no-store", signal: AbortSignal.timeout(4000) }).then(() => true, () => false),

    // What the own node answers for this page: "page", "restarted" if another process serves it now, "sign-in" when the session has ended,
    // "other-user", or "" for nothing. The page's query is left out, because it can contain typed text.
    async askOwnNode() {
      try {
        const request = { cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(4000) };
        const response = await fetch(location.pathname + webetcdSession.query, request);
        if (response.type === "opaqueredirect" || response.status === 401) {
          return "sign-in";
        }
        if (response.status === 409) {
          return "other-user";
        }
        const isRestarted = (response.headers.get(processHeader) ?? node.dataset.process) !== node.dataset.process;
        return response.ok || response.status === 404 ? (isRestarted ? "restarted" : "page") : "";
      } catch {
        return "";
      }
    },

    // Of the members to which the page may move by itself: the first that is ready, else one that answers, else null.
    // During an election no member is ready, but the page can already load and show the state that its node has.
    findOther() {
      const targets = others.filter((member) => member.moves !== "link" && member.moves !== "never").map(confirmed);
      const living = Promise.any(targets.map((target) => target.then(alive)));
      living.catch(() => { /* Awaited below, and only when no member is ready. */ });
      const late = new Promise((resolve) => setTimeout(resolve, readyMs)).then(() => living);
      return Promise.any([Promise.any(targets.map((target) => target.then(ready))), late]).catch(() => null);
    },

    // The members that answer, although a page with restrictions may not be able to move to them.
    async findLessRestricted() {
      const asked = others.filter((member) => member.moves !== "always" && member.moves !== "never").map(alive);
      return (await Promise.allSettled(asked)).map(({ value }) => value).filter(Boolean);
    },

    // Whether the member can take over a page with its drafts. Older versions do not allow the request. A busy member may answer late.
    takesPages: (member) => probe(member, "/ui/move", "cors").then((response) => response.ok, (error) => error.name === "TimeoutError"),

    // Continues this page on another member. The drafts and the ticket go there in the body of a form, because addresses are stored in logs and in the history.
    post(origin, page, ticket) {
      // The member checks the origin of the form. Browsers send it only if the referrer policy allows that; this one still hides the path.
      document.head.append(Object.assign(document.createElement("meta"), { name: "referrer", content: "strict-origin" }));
      const form = Object.assign(
        document.createElement("form"), { method: "post", action: origin + "/ui/move", enctype: "multipart/form-data", hidden: true });
      for (const [name, value] of Object.entries({ to: webetcdSession.pathHere(), ticket, page })) {
        form.append(Object.assign(document.createElement("input"), { name, value }));
      }
      (document.body ?? document.documentElement).append(form);
      form.submit();
    },

    // Shows the state of the connection, with links to this page on other members. A page that was cut short has no banner.
    // Typed text cannot follow a link, so its page stays open.
    show(words, members = [], hasText = false) {
      const [banner, text, links] = ["connection", "connection-text", "connection-links"].map((id) => document.getElementById(id));
      const sentence = words.replace(/^this node/, "This node");
      if (links && links.textContent !== members.map((member) => member.name).join("")) {
        links.replaceChildren(...members.map((member) => Object.assign(
          document.createElement("a"),
          { className: "button button--small", textContent: member.name, href: member.origin + webetcdSession.pathHere() },
          hasText ? { target: "_blank" } : {})));
      }
      if (text && text.textContent !== sentence) {
        text.textContent = sentence;
      }
      banner?.removeAttribute("hidden");
    },
  };
})();
