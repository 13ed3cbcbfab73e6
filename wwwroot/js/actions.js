// Sends an action of the user, such as a submit, only over a connection that has just answered. A dead connection looks open for some seconds,
// and may deliver its buffer much later. So an action first waits here for a round trip, and all later messages wait behind it.
// If the connection ends meanwhile, the node has never got the action.
//
// The document gets the events "webetcd:down" and "webetcd:up" when the connection ends and when it is back.
"use strict";
(() => {
  const notSent = "Nothing was saved or changed, because there was no connection. What you typed is still here. Try again when the page is connected.";
  const notConfirmed = "The connection was lost before the node confirmed your last action. Check whether it took effect before you repeat it.";
  // Not every form keeps its text when the page loads again.
  const notSentBeforeLoad = "Nothing was saved or changed by your last action, because there was no connection. Try again.";
  const notOpened = "The link was not opened, because there is no connection. What you typed is still here.";
  const kindsOfNotes = new Map([[notSent, "not-sent"], [notSentBeforeLoad, "not-sent"], [notConfirmed, "not-confirmed"]]);
  // Blazor's hub has no method without an effect. SignalR answers the call of an unknown method with an error that names it.
  const probeMethod = "WebEtcdProbe";
  // Blazor sends events and the calls of scripts with this method.
  const callMethod = "BeginInvokeDotNetFromJS";

  let connection = null;
  let isUp = false;
  // An action was on its way when the connection ended.
  let isInDoubt = false;
  // The actions that the node has not confirmed, oldest first. The connection's timeout limits how long they wait.
  let pending = [];

  // Whether the node has got all that was sent before.
  const probe = () => connection.invoke(probeMethod).then(() => true, (error) => String(error).includes(probeMethod));

  async function deliver(action) {
    const isAnswered = await probe();
    // The node may still refuse the long text of a field, and would then act on the text that it had before.
    while (isAnswered && webetcdPieces.unanswered()) {
      await webetcdPieces.unanswered();
    }
    if (!isAnswered || !pending.includes(action)) {
      return;
    }
    action.isSent = true;
    action.held.splice(0).forEach(({ send }) => send());
    if (await probe() && pending.includes(action)) {
      pending = pending.filter((other) => other !== action);
      action.onConfirmed?.();
    }
  }

  function down() {
    const lost = pending;
    pending = [];
    isUp = false;
    isInDoubt ||= lost.some((action) => action.isSent);
    lost.reverse().forEach(refuse);
    document.dispatchEvent(new Event("webetcd:down"));
  }

  function refuse(action) {
    action.onLost?.();
    webetcdMessages.say(isInDoubt ? notConfirmed : notSent);
  }

  // The node lacks the text of a field, so the actions that wait are dropped. The connection stays, and needs their other messages.
  document.addEventListener("webetcd:refused", () => {
    const dropped = pending.filter((action) => !action.isSent);
    pending = pending.filter((action) => action.isSent);
    dropped.flatMap((action) => action.held).filter(({ method }) => method !== callMethod).forEach(({ send }) => send());
    dropped.reverse().forEach((action) => action.onLost?.());
  });

  // Wraps Blazor's handler. SignalR awaits each handler, so a second one would delay the rendering, and the next message could overtake it.
  function beforeRendering(hub, notify) {
    const on = hub.on.bind(hub);
    hub.on = (method, handler) => on(method, (...values) => {
      if (method === "JS.RenderBatch") {
        notify();
      }
      return handler(...values);
    });
  }

  function attach(hub) {
    const send = hub.send.bind(hub);
    hub.send = (method, ...values) => {
      const last = pending.at(-1);
      if (last && !last.isSent) {
        return new Promise((resolve) => last.held.push({ method, send: () => resolve(send(method, ...values)) }));
      }
      // While it reconnects, Blazor already sends events. The node would handle them with old copies of the fields.
      return method === callMethod && !isUp ? Promise.resolve() : send(method, ...values);
    };
    hub.onclose(() => hub === connection && down());
    if (!connection) {
      beforeRendering(hub, () => { isUp = true; });
    }
    connection = hub;
    return hub;
  }

  // The browser would leave for its error page, and the page could neither keep its text nor move to another member.
  window.addEventListener("click", (event) => {
    const link = event.target.closest?.("a[href]:not([target], [download], [data-skip])");
    const opensHere = link?.origin === location.origin && !event.ctrlKey && !event.metaKey && !event.shiftKey;
    if (opensHere && !isUp && "live" in document.documentElement.dataset) {
      event.preventDefault();
      event.stopImmediatePropagation();
      // The note about a lost action matters more.
      if (!kindsOfNotes.has(webetcdMessages.shown())) {
        webetcdMessages.say(notOpened);
      }
    }
  }, true);

  window.webetcdActions = {
    isConnected: () => isUp,

    // When the oldest action began that the node has not confirmed; else undefined.
    pendingSince: () => pending[0]?.since,

    // The kind of the note about a lost action, while the page shows one; else undefined.
    shownLoss: () => kindsOfNotes.get(webetcdMessages.shown()),

    // Shows that note on the next page.
    showLoss: (kind) => webetcdMessages.say(kind === "not-sent" ? notSentBeforeLoad : notConfirmed),

    // Call before the action sends its messages.
    begin({ onConfirmed, onLost }) {
      const action = { onConfirmed, onLost, held: [], isSent: false, since: performance.now() };
      if (isUp) {
        webetcdMessages.say("");
        pending.push(action);
        deliver(action);
      } else {
        refuse(action);
      }
    },

    // Takes the builder of each connection that Blazor opens.
    guard(builder) {
      const build = builder.build.bind(builder);
      builder.build = () => attach(build());
      return builder;
    },

    reconnected() {
      isUp = true;
      isInDoubt = false;
      if (webetcdMessages.shown() === notOpened) {
        webetcdMessages.say("");
      }
      document.dispatchEvent(new Event("webetcd:up"));
    },
  };
})();
