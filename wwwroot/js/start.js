// Starts the live connection of the page, and moves the page to another member when its node fails.
"use strict";
(() => {
  const banner = document.getElementById("connection");
  const { here, others, ready, alive, answers, askOwnNode, findOther, takesPages } = webetcdMembers;
  let lostAt = 0;
  // With it, the page stays signed in on another member. Renewed by the node.
  let ticket = "";

  const wait = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  const isLive = () => "live" in document.documentElement.dataset;
  // Before the page is live, the user can type into fields that keep no draft.
  const wouldLoseText = () => !isLive() && [...document.querySelectorAll("[data-early-input]:not([data-draft], select)")]
    .some((field) => field.type !== "checkbox" && field.type !== "radio" && field.value !== "");
  const hasText = () => webetcdDrafts.any() || wouldLoseText();
  const show = (words, members) => webetcdMembers.show(words, members, members && hasText());
  const reload = () => {
    webetcdDrafts.keep();
    webetcdLoading.reload();
  };
  // A machine that has only a loopback interface is always offline for its browser.
  const wasOnline = navigator.onLine;

  // Least time before the page moves to another member. Shorter when its port refuses connections: then the process has ended, and a
  // restarted node does not have the circuit of this page.
  const ownNodeMs = 2000;
  const refusalMs = 200;
  const refusals = 2;
  const slowStartMs = 5000;
  const reconnectMs = 30000;

  document.getElementById("connection-reload").addEventListener("click", reload);
  document.getElementById("error-reload").addEventListener("click", reload);

  function awaitSecret() {
    show("This page must load again. It waits until you close the dialog, whose secret is not shown again.");
    return webetcdShownOnce.released();
  }

  // Loads the page again, and ends all other attempts. After an ended session, the node asks for a sign-in first.
  async function loadAgain(answer) {
    lostAt = -1;
    if (webetcdShownOnce.isOpen()) {
      // The node may be gone again by then.
      await awaitSecret();
      lostAt = 0;
      recover();
      return;
    }
    if (answer === "other-user") {
      webetcdSession.askForUser();
    } else if (answer !== "sign-in" && wouldLoseText()) {
      show(`${here} answers, but this page must load again. Copy what you typed, then reload.`);
    } else {
      show(answer === "sign-in" ? "Your session has ended. Opening the sign-in…" : `${here} answers again. Loading the page…`);
      reload();
    }
  }

  const hasLostSession = (answer) => answer === "sign-in" || answer === "other-user";

  // Reconnects to the same circuit, which keeps everything. If the node answers but does not have the circuit any more, the page is loaded again, with its
  // state in the address. The same if the connection was lost before the first live rendering, because such a circuit cannot be used.
  async function tryOwnNode(loss) {
    if (!isLive()) {
      await webetcdLoading.backOff();
    }
    for (let attempt = 0; lostAt === loss; attempt++) {
      if (!isLive()) {
        const answer = await askOwnNode();
        if (answer && lostAt === loss) {
          loadAgain(answer);
          return;
        }
        await wait(Math.min(250 * 2 ** attempt, 3000));
        continue;
      }
      try {
        if (!await Blazor.reconnect() && lostAt === loss) {
          loadAgain("page");
        }
        return;
      } catch {
        // A node refuses the connection of an ended session in the same way as one that is down.
        const answer = await askOwnNode();
        if (lostAt === loss && (hasLostSession(answer) || (answer && Date.now() - loss > 10000))) {
          loadAgain(answer);
          return;
        }
      }
      await wait(Math.min(250 * 2 ** attempt, 3000));
    }
  }

  // Resolves when the port of the own node has refused several connections in a row. Timeouts do not count.
  async function gone(loss) {
    for (let refused = 0; lostAt === loss;) {
      const asked = performance.now();
      const answered = await fetch("readyz", { cache: "no-store", signal: AbortSignal.timeout(ownNodeMs) }).then(() => true, () => false);
      refused = answered || performance.now() - asked > refusalMs ? 0 : refused + 1;
      if (refused === refusals) {
        return;
      }
      await wait(refusalMs);
    }
  }

  // A script cannot tell a member that is down from one that the network or the browser keeps from it.
  function outOfReach(seconds) {
    const isLocal = (origin) => /^(localhost|127(\.\d+){3}|\[::1\])$/.test(new URL(origin).hostname);
    if (others.length > 0 && others.every((member) => isLocal(member.origin)) && !isLocal(location.origin)) {
      const ports = others.map((member) => `${new URL(member.origin).port} for ${member.name}`).join(", ");
      return `This browser has not reached ${here} for ${seconds} s. The other members name only addresses on their own machine. `
        + `Open the forwarded port of one of them (${ports}), or start ${here} again. The page keeps trying.`;
    }
    const hasTls = [location.origin, ...others.map((member) => member.origin)].some((origin) => origin.startsWith("https:"));
    const [who, they] = others.length > 0 ? [`${here} or another member`, "They"] : [here, "It"];
    const causes = hasTls
      ? `${they} may be down, the network may be cut, or the browser may refuse a certificate: open this address in a new tab to see.`
      : `${they} may be down, or the network may be cut.`;
    return `This browser has not reached ${who} for ${seconds} s. ${causes} The page keeps trying.`;
  }

  // Looks for another member at the same time, and moves the page there when the own node does not answer.
  // A slow reconnection does not prove that, because it takes many round trips. So the own node gets one request, after another member has
  // answered: before that, the browser may have had no network.
  async function tryOthers(loss) {
    let openRequest = null;
    let answersSince = 0;
    const ownNodeAnswers = () => (openRequest ??= askOwnNode().finally(() => { openRequest = null; }));
    let found = findOther();
    // The timeout of a silent node runs during the wait below.
    found.then((member) => member && lostAt === loss && ownNodeAnswers());
    await Promise.race([wait(ownNodeMs), gone(loss)]);
    while (lostAt === loss) {
      const member = await found;
      const stays = (member || webetcdActions.isConnected()) && await ownNodeAnswers();
      if (lostAt !== loss) {
        return;
      }
      answersSince = stays ? answersSince || Date.now() : 0;
      if (stays) {
        // Blazor reports no reconnection for a socket that has outlasted a pause.
        if (webetcdActions.isConnected()) {
          reconnectionHandler.onConnectionUp();
          return;
        }
        if (Date.now() - answersSince > reconnectMs) {
          loadAgain(stays);
          return;
        }
        await wait(1000);
        found = findOther();
        continue;
      }
      if (member && webetcdShownOnce.isOpen()) {
        await awaitSecret();
        found = findOther();
        continue;
      }
      if (member && !wouldLoseText()) {
        const takes = await takesPages(member);
        const isAlive = takes || await alive(member).then(() => true, () => false);
        if (lostAt !== loss) {
          return;
        }
        if (!isAlive) {
          await wait(refusalMs);
          found = findOther();
          continue;
        }
        if (takes && webetcdDrafts.moveTo(member.origin, here, ticket)) {
          show(`${here} does not answer. Switching to ${member.name}…`);
        } else if (!takes && !webetcdDrafts.any()) {
          location.replace(member.origin + webetcdSession.pathHere());
        } else {
          show(`${here} does not answer, ${member.name} does. Your draft ${takes ? "is too long to move to it" : "cannot move to it, because its version is older"}: copy the draft, then open ${member.origin}.`);
        }
        return;
      }
      const lessRestricted = member ? [] : await webetcdMembers.findLessRestricted();
      if (lostAt !== loss) {
        return;
      }
      const links = [...(member ? [member] : lessRestricted), ...webetcdLaterMembers.list()];
      if (links.length > 0) {
        const reason = member ? "A move to another member would lose what you typed."
          : lessRestricted.length > 0 ? "This page is restricted, and the other members may show or change more."
          : "This page cannot move to members that started after it was loaded.";
        const advice = hasText() ? "Copy your text, and open one of them:" : "Open one of them:";
        show(`${here} does not answer. What you see may be out of date. ${reason} ${advice}`, links);
      } else if (wasOnline && !navigator.onLine) {
        show("This browser is offline. What you see may be out of date. The page continues when the network is back.");
      } else if (Date.now() - loss > 10000) {
        show(outOfReach(Math.round((Date.now() - loss) / 1000)));
      }
      await wait(1000);
      found = findOther();
    }
  }

  function recover() {
    if (lostAt !== 0) {
      return;
    }
    lostAt = Date.now();
    show(`The connection to ${here} is lost. What you see may be out of date. Trying again…`);
    tryOwnNode(lostAt);
    tryOthers(lostAt);
  }

  // The node has refused a message. A new connection would send the same text at once, so the user decides when to try again.
  function stopAfterRefusal(reason) {
    lostAt = -1;
    show(`${here} has closed the connection, so this page does not update. ${reason} A reload keeps your drafts.`);
  }

  const reconnectionHandler = {
    onConnectionDown: (_, error) => {
      const reason = /HubException: (.+)/.exec(error?.message)?.[1];
      return reason ? stopAfterRefusal(reason) : recover();
    },
    onConnectionUp: () => {
      lostAt = 0;
      banner.hidden = true;
      // Blazor shows this also for an attempt that failed halfway.
      document.getElementById("blazor-error-ui").style.display = "";
      webetcdActions.reconnected();
    },
  };

  const showUntilLive = (sentence) => !isLive() && lostAt === 0 && show(sentence);

  // SignalR's error has the status only in its text, so this repeats the first request of the connection.
  const negotiate = () => fetch(
    "_blazor/negotiate?negotiateVersion=1", { method: "POST", cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(ownNodeMs) })
    .catch(() => null);

  function causeOfRefusal(response) {
    if (!response) {
      return "The node may be down, or the network may be cut.";
    }
    if (response.type === "opaqueredirect" || response.status === 401) {
      return "Your session has probably ended. Reload the page to sign in.";
    }
    if (response.status === 403) {
      return "It was refused with status 403, probably because a proxy hides the address of this page. "
        + "The proxy must be among --trusted-proxies, and send X-Forwarded-Proto and X-Forwarded-Host.";
    }
    if (response.status === 429) {
      return "Too many connections are being opened. Reload the page in a moment.";
    }
    return response.ok
      ? "A proxy may block the connection or spread its requests over several members, or the node may have no memory for a further page."
      : `The answer had status ${response.status}. The node may be down, or a proxy may not pass on the path /_blazor.`;
  }

  const slowStart = setTimeout(
    () => showUntilLive(`The live connection to ${here} is not open yet, so this page does not update. `
      + "The node or the network may be slow, or a proxy may hold the connection back."),
    slowStartMs);

  const isStarting = () => !isLive() && lostAt === 0;

  // Blazor reports no loss of a connection that it has not opened yet. A node can also have restarted between two checks.
  async function checkStart() {
    const isSilent = isStarting() && !await answers();
    const answer = isStarting() && !isSilent && await askOwnNode();
    if (isStarting() && isSilent) {
      recover();
    } else if (isStarting() && (answer === "other-user" || (webetcdLoading.mayRetry() && (answer === "sign-in" || answer === "restarted")))) {
      loadAgain(answer);
    }
  }

  const startCheck = setInterval(checkStart, slowStartMs);

  async function explainRefusal(error) {
    clearTimeout(slowStart);
    checkStart();
    const response = await negotiate();
    // Blazor shows its general error for some of these causes.
    document.getElementById("blazor-error-ui").style.display = "";
    const wasUnanswered = /negotiation/.test(error) && !/Status code/.test(error);
    if (wasUnanswered && response?.ok && !isLive() && webetcdLoading.mayRetry()) {
      recover();
    }
    showUntilLive(`The live connection to ${here} could not be opened, so this page does not update. ${causeOfRefusal(response)}`);
  }

  // Blazor.start resolves before the first connection is opened, and Blazor tells no handler when that connection fails.
  function watchFirstConnection(builder) {
    const build = builder.build.bind(builder);
    builder.build = () => {
      const hub = build();
      const start = hub.start.bind(hub);
      hub.start = () => start().catch((error) => {
        if (!isLive()) {
          explainRefusal(String(error));
        }
        throw error;
      });
      // A node that has restarted ends the connection of a page that it has not rendered.
      hub.onclose(checkStart);
      return hub;
    };
    return builder;
  }

  // If the first request of long polling is refused, SignalR's start never ends, and its error reaches no caller.
  addEventListener("unhandledrejection", (event) => {
    if (!isLive() && String(event.reason).includes("still in the connecting state")) {
      explainRefusal("");
    }
  });

  // While the node is down, the form would lead to the browser's error page. A node that answers signs out also without a live connection.
  let isSigningOut = false;
  window.addEventListener("submit", async (event) => {
    if (event.target.id === "sign-out" && !isSigningOut && !webetcdActions.isConnected()) {
      event.preventDefault();
      event.stopImmediatePropagation();
      if (await answers()) {
        isSigningOut = true;
        document.getElementById("sign-out").requestSubmit();
        isSigningOut = false;
      } else {
        webetcdMessages.say(`You are still signed in, because ${here} does not answer. Try again when it is back.`);
      }
    }
  }, true);

  const guard = (builder) => [webetcdPieces, webetcdEventOrder, webetcdActions].reduce((guarded, part) => part.guard(guarded), builder);

  webetcdLoading.started();
  Blazor.start({
    ssr: { disableDomPreservation: true },
    circuit: {
      reconnectionHandler,
      // The dashboard has none. Without this list, Blazor would ask the node for it, and never start if that request failed.
      initializers: { beforeStart: [], afterStarted: [] },
      configureSignalR: (builder) => watchFirstConnection(guard(builder))
        .withUrl("_blazor" + webetcdSession.query)
        .withServerTimeout(10000).withKeepAliveInterval(5000),
    },
  });

  if (webetcdDrafts.from) {
    const moved = document.getElementById("moved");
    const oldName = others.find((member) => member.name === webetcdDrafts.from)?.cluster;
    const newName = document.querySelector("meta[name=webetcd-node]").dataset.cluster;
    const renamed = oldName && oldName !== newName
      ? ` ${webetcdDrafts.from} called this cluster “${oldName}”, and ${here} does not.`
      : "";
    document.getElementById("moved-text").textContent =
      `${webetcdDrafts.from} stopped answering. This page now runs on ${here}.${webetcdDrafts.hasDrafts ? " What you were typing is kept." : ""}`
      + renamed;
    document.getElementById("moved-close").addEventListener("click", () => { moved.hidden = true; });
    moved.hidden = false;
  }

  document.addEventListener("click", (event) => {
    const skip = event.target.closest?.("[data-skip]");
    if (skip) {
      event.preventDefault();
      event.stopPropagation();
      document.getElementById(skip.dataset.skip)?.focus();
    }
  }, true);

  // Called by pages.
  window.webetcd = {
    takeDraft: (name) => webetcdDrafts.take(name),
    releaseDraft: (...names) => names.forEach((name) => webetcdDrafts.release(name)),
    listDrafts: (prefix) => webetcdDrafts.list(prefix),
    dropDraft: (...names) => names.forEach((name) => webetcdDrafts.drop(name)),
    // Returns before the page unloads. A call that the node waits for in vain would end its circuit with an error.
    openLogin(address) {
      webetcdShownOnce.released().then(() => setTimeout(() => location.assign(new URL(address, document.baseURI))));
    },
    // Opens the link that follows an answer, unless the user has left the address at which they asked.
    navigateFrom(origin, link, replace) {
      const { pathname, search } = new URL(origin);
      if (pathname === location.pathname && search === location.search) {
        Blazor.navigateTo(link, { replaceHistoryEntry: replace });
      }
    },
    // Asks members that the own node cannot reach. Returns "ready", "alive" or "" for each name.
    askMembers: (names) => Promise.all(names.map((name) => {
      const origins = others.filter((member) => member.name === name);
      const isAlive = Promise.any(origins.map(alive)).then(() => "alive", () => "");
      return Promise.any(origins.map(ready)).then(() => "ready", () => isAlive);
    })),
    // Continues this page on a member that the user has chosen.
    async continueOn(name) {
      const member = await Promise.any(others.filter((other) => other.name === name).map(ready)).catch(() => null);
      if (!member) {
        return;
      }
      if (!await takesPages(member) || !webetcdDrafts.moveTo(member.origin, "", ticket)) {
        // The drafts stay with this node's address, and return with the Back button.
        setTimeout(() => location.assign(member.origin + webetcdSession.pathHere()));
      }
    },
    keepTicket: (value) => { ticket = value; },
    // Called when the page has its live connection. Before that, it is only prerendered.
    live() {
      document.documentElement.dataset.live = "yes";
      clearInterval(startCheck);
      webetcdLoading.live();
      if (lostAt === 0) {
        banner.hidden = true;
      }
      webetcdEarlyInput.live();
    },
    // Called before an experiment that can stop this node without closing the connection, such as a pause: checks for a while whether the node answers.
    // Returns at once, because the experiment waits for this call.
    expectLoss() {
      (async () => {
        for (let round = 0; round < 10 && lostAt === 0; round++) {
          await wait(500);
          try {
            await fetch("livez", { cache: "no-store", signal: AbortSignal.timeout(1500) });
          } catch {
            recover();
          }
        }
      })();
    },
    showModal(dialog) {
      if (!dialog.open) {
        dialog.showModal();
        dialog.querySelector("[data-select]")?.select();
      }
    },
    pageOpened() {
      document.getElementById("moved").hidden = true;
      // A new page may have put the focus into its first field. Or the user has entered a field, since this call comes a round trip later.
      if (!document.activeElement?.matches("main :is([data-first-field], input, textarea, select)")) {
        document.querySelector("main h1")?.focus();
        // The focus has scrolled away from a section that the address names.
        if (location.hash && location.hash !== "#main") {
          document.getElementById(location.hash.slice(1))?.scrollIntoView();
        }
      }
    },
  };
})();
