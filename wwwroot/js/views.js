// Stores the saved views in this browser.
"use strict";
(() => {
  // Dashboards on the same origin with different paths have separate views. The path of a console changes with each start.
  const storageKey = "webetcd-views:" + new URL(document.baseURI).pathname.replace(/^\/console-[0-9a-f]{32}\//, "/");
  // Above the size of the longest list that a page writes.
  const longest = 1_000_000;
  const isView = (item) => typeof item?.name === "string" && typeof item.address === "string";

  window.webetcdViews = {
    read() {
      try {
        const text = localStorage.getItem(storageKey) ?? "[]";
        const kept = text.length > longest ? [] : JSON.parse(text);
        return Array.isArray(kept) ? kept.filter(isView).map(({ name, address }) => ({ name, address })) : [];
      } catch {
        return [];
      }
    },

    // Returns false when the browser refuses.
    write(views) {
      try {
        localStorage.setItem(storageKey, JSON.stringify(views));
        return true;
      } catch {
        return false;
      }
    },
  };
})();
