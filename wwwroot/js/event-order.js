// Keeps the confirmation of a rendering from overtaking an event that was sent before it. The node queues events for the circuit, but takes a
// confirmation at once. If that rendering has not ended yet, it then removes the replaced event handlers, and the queued event finds none.
// The node answers a chunk of an unknown stream from the circuit's queue, and runs one call of a connection at a time. So such a chunk is a barrier.
"use strict";
(() => {
  // pieces.js uses -1, and Blazor counts from 0.
  const unknownStream = -2;

  function attach(hub) {
    const send = hub.send.bind(hub);
    let hasSentEvent = false;
    hub.send = (method, ...values) => {
      if (method === "OnRenderCompleted" && hasSentEvent) {
        hasSentEvent = false;
        send("ReceiveJSDataChunk", unknownStream, 0, new Uint8Array(), null).catch(() => { /* The confirmation fails too. */ });
      }
      hasSentEvent ||= method === "BeginInvokeDotNetFromJS";
      return send(method, ...values);
    };
    return hub;
  }

  window.webetcdEventOrder = {
    // Takes the builder of each connection that Blazor opens.
    guard(builder) {
      const build = builder.build.bind(builder);
      builder.build = () => attach(build());
      return builder;
    },
  };
})();
