// Loads scripts that few pages need when the first element that uses them appears.
"use strict";
(() => {
  const scripts = [...document.querySelectorAll("meta[name=webetcd-element]")];
  let loaded = Promise.resolve();

  function look() {
    for (const script of scripts.filter((meta) => document.querySelector(meta.content))) {
      scripts.splice(scripts.indexOf(script), 1);
      document.head.append(Object.assign(document.createElement("link"), { rel: "preload", as: "script", href: script.dataset.script }));
      // Run in order, because the editor uses the viewer.
      loaded = loaded.then(() => webetcdLoading.addScript(script.dataset.script));
    }
    if (scripts.length === 0) {
      changes.disconnect();
    }
  }

  const changes = new MutationObserver(look);
  changes.observe(document.body, { childList: true, subtree: true });
  look();
})();
