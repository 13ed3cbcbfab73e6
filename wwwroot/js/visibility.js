// Reports to the node whether this tab is hidden, because the node updates hidden tabs rarely.
"use strict";
(() => {
  let component = null;

  function report() {
    if (component && webetcdActions.isConnected()) {
      component.invokeMethodAsync("SetHidden", document.hidden).catch(() => { /* Repeated after the reconnection. */ });
    }
  }

  document.addEventListener("visibilitychange", report);
  document.addEventListener("webetcd:up", report);

  window.webetcdVisibility = {
    attach(reference) {
      component = reference;
      if (document.hidden) {
        report();
      }
    },
  };
})();
