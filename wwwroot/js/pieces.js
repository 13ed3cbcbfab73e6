// A message to the node may have 32 KB. This script sends a longer argument ahead of its message, in pieces that the node joins
// (PageMessageFilter.cs). That covers every field, draft and address, and keeps the order of all messages.
//
// The document gets the event "webetcd:refused" when the node has not taken the text of an event or of a script's call.
"use strict";
(() => {
  const chunkMethod = "ReceiveJSDataChunk";
  const streamId = -1;
  const pieceBytes = 30_000;
  // The other arguments of a message fit beside this many bytes.
  const wholeBytes = 24_000;
  const refusalMark = "refused: ";
  const callMethod = "BeginInvokeDotNetFromJS";
  const resultMethod = "EndInvokeJSFromDotNet";
  // The node waits a minute for a result, such as a draft.
  const retryMs = 2000;
  const retries = 25;

  // The limits are those of LongText.cs.
  const json = {
    mostBytes: 8 * 1024 * 1024 + 64 * 1024,
    tooLong: "The text is too long for the member: a field takes about 4 MB. Shorten it.",
  };
  const address = {
    mostBytes: 128 * 1024,
    tooLong: "The page was not opened, because its address has more than 128 KiB. Go back, and shorten what you entered.",
  };
  // The position and the kind of each argument that a user can make long.
  const longArguments = new Map([
    [callMethod, [4, json]], [resultMethod, [2, json]],
    ["OnLocationChanged", [0, address]], ["OnLocationChanging", [1, address]], ["StartCircuit", [1, address]],
  ]);

  const encoder = new TextEncoder();
  const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
  // The long calls that the node has not answered.
  const unanswered = new Set();

  // Null if the message can be sent whole. A character takes at most three bytes.
  function longArgumentOf(method, values) {
    const [index, kind] = longArguments.get(method) ?? [];
    const bytes = kind && values[index]?.length > wholeBytes / 3 ? encoder.encode(values[index]) : null;
    return bytes?.length > wholeBytes ? { index, kind, bytes } : null;
  }

  function attach(hub) {
    const send = hub.send.bind(hub);
    const invoke = hub.invoke.bind(hub);

    // Sends all messages before it first waits. Resolves to the result of the call, or to the reason for its refusal.
    async function transfer(method, values, { index, kind, bytes }) {
      if (bytes.length > kind.mostBytes) {
        // All listeners of the user's event must have run before its action is refused.
        await pause(0);
        return { reason: kind.tooLong };
      }
      for (let start = 0; start < bytes.length; start += pieceBytes) {
        send(chunkMethod, streamId, start / pieceBytes, bytes.subarray(start, start + pieceBytes), null)
          .catch(() => { /* The call below fails too. */ });
      }
      const result = await invoke(method, ...values.with(index, ""));
      return result?.startsWith?.(refusalMark) ? { reason: result.slice(refusalMark.length) } : { result };
    }

    async function sendResult(values, argument) {
      let note = "";
      for (let attempt = 0; attempt < retries; attempt++) {
        const { reason } = await transfer(resultMethod, values, argument);
        if (!reason) {
          return note && webetcdMessages.shown() === note && webetcdMessages.say("");
        }
        note = `Your draft is not shown yet. It stays in this tab, also after a reload. ${reason}`;
        webetcdMessages.say(note);
        await pause(retryMs);
      }
    }

    async function call(method, values, argument) {
      const { result, reason } = await transfer(method, values, argument);
      if (reason && method === callMethod) {
        webetcdMessages.say(`Nothing was saved or changed. ${reason} What you typed is still here.`);
        document.dispatchEvent(new Event("webetcd:refused"));
      } else if (reason) {
        webetcdMessages.say(reason);
      }
      return result;
    }

    hub.send = (method, ...values) => {
      const argument = longArgumentOf(method, values);
      if (!argument) {
        return send(method, ...values);
      }
      const ignoreLoss = () => { /* The page shows that its connection was lost. */ };
      if (method === resultMethod) {
        return sendResult(values, argument).catch(ignoreLoss);
      }
      const answer = call(method, values, argument).catch(ignoreLoss).finally(() => unanswered.delete(answer));
      unanswered.add(answer);
      return answer;
    };
    hub.invoke = (method, ...values) => {
      const argument = longArgumentOf(method, values);
      return argument ? call(method, values, argument) : invoke(method, ...values);
    };
    return hub;
  }

  window.webetcdPieces = {
    // Whether the node takes this text as the result of a call.
    fits: (text) => text.length < json.mostBytes / 8 || encoder.encode(JSON.stringify(text)).length < json.mostBytes - wholeBytes,

    // A promise for the answer to a long call; undefined if the node has answered all of them.
    unanswered: () => unanswered.values().next().value,

    // Takes the builder of each connection that Blazor opens.
    guard(builder) {
      const build = builder.build.bind(builder);
      builder.build = () => attach(build());
      return builder;
    },
  };
})();
