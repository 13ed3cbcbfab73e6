// Loads a page whose URL has user:password@ again without them. Relative URLs inherit them, and browsers refuse to fetch such a URL.
// The browser remembers the credentials for the proxy that has asked for them.
"use strict";
(() => {
  // location.href leaves the credentials out.
  const address = new URL(document.URL);
  if (address.username || address.password) {
    address.username = "";
    address.password = "";
    // If a redirect has put them back, another attempt would loop.
    if (document.referrer !== address.href.split("#")[0]) {
      location.replace(address);
    }
  }
})();
