// Scrolling and keyboard navigation for the table of keys and the tree of folders. The node sends rows when they scroll near the visible part.
"use strict";
(() => {
  const margin = 15;
  const needRow = ["F2", "Delete", "Enter", " ", "ArrowRight"];
  const patience = 800;
  const settleMs = 150;
  const longestSearchMs = 10_000;
  const noRow = "No row is chosen. Click a row or press an arrow key, then try again.";
  let intents = 0;

  // The table that has the focus, or had it when it was removed: a folder that is opened with the keyboard replaces the table, and the new one continues.
  let held = null;
  document.addEventListener("focusin", (event) => { held = event.target.closest(".keytable__box"); });

  // When the element with the focus is removed, the focus goes to what is open, and not to the start of the page.
  let working = null;
  document.addEventListener("focusin", (event) => { working = event.target.closest(".keys") && !held ? event.target : null; });
  new MutationObserver(() => {
    if (working && !working.isConnected && document.activeElement === document.body) {
      const open = document.querySelector(".bulk__title, .keys__detail .panel__title");
      if (open) {
        open.focus({ preventScroll: true });
      } else {
        document.querySelector(".keytable__box")?.webetcdEnter?.();
      }
    }
  }).observe(document.documentElement, { subtree: true, childList: true });

  // A new name usually keeps the folder.
  document.addEventListener("focusin", ({ target }) => {
    if (target.matches("[data-select-name]") && !target.webetcdIsSelected) {
      target.webetcdIsSelected = true;
      target.setSelectionRange(target.value.lastIndexOf("/") + 1, target.value.length);
    }
  });

  // Scrolls the tree, and only the tree, to the open folder.
  function showFolder() {
    const tree = document.querySelector(".keys__tree");
    const here = tree?.querySelector("[aria-current]");
    if (here) {
      const box = tree.getBoundingClientRect();
      const row = here.getBoundingClientRect();
      if (row.top < box.top || row.bottom > box.bottom) {
        tree.scrollTop += row.top - box.top - (box.height - row.height) / 2;
      }
    }
  }

  const tables = () => [...document.querySelectorAll(".keytable__box")];

  // The user's own deletion moves on to the next row. After a refused one, the user closes the dialog with a click or with Escape.
  for (const kind of ["click", "close"]) {
    document.addEventListener(kind, ({ target }) => {
      const key = target.closest?.("[data-deletes]")?.closest(".panel").dataset.loadedKey;
      tables().forEach((table) => table.webetcdDeletes?.(key ?? null));
    }, true);
  }

  let pointedAt = -Infinity;
  window.addEventListener("pointerdown", () => { pointedAt = performance.now(); }, true);

  // Back returns to the rows that were in sight when the user followed a link from the page.
  let left = null;
  let isBack = false;
  window.addEventListener("popstate", () => { isBack = true; });
  document.addEventListener("click", (event) => {
    const [table] = tables();
    if (table?.webetcdTopRow && event.target.closest?.("a")) {
      left = { address: location.href, row: table.webetcdTopRow() };
    }
    isBack = false;
  }, true);

  function takeReturnRow() {
    const row = isBack && left?.address === location.href ? left.row : 0;
    left = row > 0 ? null : left;
    return row;
  }

  // A request for rows that was lost with the connection never ends.
  document.addEventListener("webetcd:up", () => tables().forEach((table) => table.webetcdLookAgain?.()));

  // A key that cannot be read begins no action.
  const hasBegun = (serial) => document.querySelector(`.panel[data-intent="${serial}"], .panel .notice--error`)
    && !document.querySelector(".panel dialog:not([open])");

  function attach(box, page) {
    const body = () => box.querySelector("tbody");
    const number = (name) => Number(body()?.dataset[name] ?? 0);
    const headHeight = () => box.querySelector("thead")?.offsetHeight || 0;
    const room = () => Math.ceil((box.clientHeight - headHeight()) / height);
    // Measure only while all gaps have their heights. Otherwise the browser computes the layout without them, and changes the scroll position.
    let height = box.querySelector("tr[data-row]")?.offsetHeight || 32;
    let looking = null;
    let start = number("start");
    // The current row is known by its key, because other clients move rows. The key is null until the row with the index `active` is entered.
    let active = start;
    let activeKey = null;
    // The current row was deleted, and no other row takes its place until the user chooses one.
    // The table of a folder that was emptied and filled again starts so.
    let isGone = Boolean(held?.webetcdGo) && !held.isConnected && held.dataset.prefix === box.dataset.prefix;
    // The key whose deletion the user has confirmed.
    let deletedKey = null;
    let settling = 0;
    let typed = "";
    let typedAt = 0;
    // Letters whose row the node has not named yet.
    let searches = 0;

    // Gaps have the height of the rows that are not in the page.
    function fill() {
      box.style.setProperty("--rows-height", `${number("total") * height}px`);
      for (const gap of box.querySelectorAll("[data-gap]")) {
        gap.style.height = `${gap.dataset.gap * height}px`;
      }
      if (!box.querySelector(".entry[tabindex='0']")) {
        const links = box.querySelectorAll(".entry");
        links.forEach((link) => link.setAttribute("tabindex", "-1"));
        (box.querySelector(`tr[data-row="${active}"] .entry`) ?? links[0])?.setAttribute("tabindex", "0");
      }
    }

    const isMissing = () => {
      const first = Math.floor(box.scrollTop / height);
      return (number("first") > 0 && first - margin < number("first")) || (number("end") < number("total") && first + room() + margin > number("end"));
    };

    async function bring() {
      for (let turn = 0; turn < 5 && box.isConnected && isMissing(); turn++) {
        await page.invokeMethodAsync("Show", Math.floor(box.scrollTop / height), room());
      }
    }

    // One request at a time. The next one has the new scroll position.
    const look = () => (looking ??= bring().catch(() => { /* The connection is lost; start.js says so. */ }).finally(() => { looking = null; }));

    // Null while that row is not in the page.
    function activeRow() {
      const selector = activeKey === null
        ? `tr[data-row="${Math.min(active, number("total") - 1)}"]`
        : `tr[data-key="${CSS.escape(activeKey)}"]`;
      return isGone ? null : box.querySelector(selector);
    }

    function choose(index, key = null) {
      [active, activeKey, isGone] = [index, key, false];
      deletedKey = key === deletedKey ? key : null;
      if (webetcdMessages.shown() === noRow) {
        webetcdMessages.say("");
      }
    }

    const chooseRow = (row) => choose(Number(row.dataset.row), row.dataset.key);

    // Follows the current row after the node has changed the rows. While the focus is outside the table, it is that of the open key.
    function track() {
      const open = held === box ? null : box.querySelector(".entry[aria-current]")?.closest("tr");
      const row = activeKey === null ? null : activeRow();
      const place = Math.min(active, number("total") - 1);
      if (open) {
        chooseRow(open);
      } else if (row) {
        active = Number(row.dataset.row);
      } else if (activeKey !== null && place >= number("first") && place < number("end")) {
        isGone = activeKey !== deletedKey;
        activeKey = null;
      }
    }

    // Moves the focus to the active row when it is in the page. Until then the table has the focus.
    function enter() {
      const link = activeRow()?.querySelector(".entry");
      link?.focus({ preventScroll: true });
      return Boolean(link);
    }

    function reveal() {
      const top = active * height;
      const inSight = box.clientHeight - headHeight();
      if (top < box.scrollTop) {
        box.scrollTop = top;
      } else if (top + height > box.scrollTop + inSight) {
        box.scrollTop = top + height - inSight;
      }
    }

    function go(row) {
      const index = Math.max(0, Math.min(row, number("total") - 1));
      choose(index, box.querySelector(`tr[data-row="${index}"]`)?.dataset.key);
      reveal();
      if (!enter()) {
        box.focus({ preventScroll: true });
        look();
      }
      follow();
    }

    // Beside an open key, the arrow keys open the key that they reach, unless a value is being edited.
    function follow() {
      clearTimeout(settling);
      if (document.querySelector(".keys__detail") && !document.querySelector(".writing")) {
        settling = setTimeout(openActive, settleMs);
      }
    }

    function openActive() {
      const row = activeRow();
      if (!row && !isGone && box.isConnected) {
        follow();
      } else if (row && !row.querySelector(".entry--folder")) {
        page.invokeMethodAsync("Open", row.dataset.key).catch(() => { /* The table was replaced. */ });
      }
    }

    async function type(letter) {
      const now = performance.now();
      typed = now - typedAt > patience ? letter : typed + letter;
      typedAt = now;
      searches++;
      // A call that is lost with the connection never ends.
      const givenUp = new Promise((resolve) => setTimeout(resolve, longestSearchMs, -1));
      const search = page.invokeMethodAsync("Find", typed, typed.length > 1 ? active : active + 1).catch(() => -1);
      const found = await Promise.race([search, givenUp]);
      searches--;
      // A late answer must not take the focus from a field that the user has clicked meanwhile.
      if (found >= 0 && pointedAt < now) {
        go(found);
      }
    }

    // Only a short value is edited without the node. For all else the node opens the key, and then begins the action.
    function act(link, action) {
      const row = link.closest("tr");
      const cell = row.querySelector(".keytable__editable");
      if (cell && action === "Edit" && webetcdRows.fits(cell)) {
        webetcdRows.edit(cell);
      } else if (cell) {
        const serial = ++intents;
        clearTimeout(settling);
        webetcdWait.until(() => !box.isConnected || hasBegun(serial));
        page.invokeMethodAsync("Act", row.dataset.key, action, serial).catch(() => { /* The table was replaced. */ });
      }
    }

    // Until the table of another folder takes keys, they would act on the rows of this one.
    const awaitFolder = () => webetcdWait.until(() => !box.isConnected && tables().every((table) => table.webetcdGo));

    function goUp() {
      const parent = document.querySelector("[data-up]");
      if (parent) {
        parent.click();
        awaitFolder();
      }
    }

    box.addEventListener("click", (event) => {
      // The field of a row stops its own clicks, and so keeps the focus.
      event.target.closest("tr[data-row]")?.querySelector(".entry").focus({ preventScroll: true });
      if (event.target.closest(".entry--folder") && !event.ctrlKey && !event.metaKey && !event.shiftKey) {
        awaitFolder();
      }
    });

    const moves = {
      F2: (link, event) => act(link, event.shiftKey ? "Rename" : "Edit"),
      Delete: (link) => act(link, "Delete"),
      ArrowDown: () => go(isGone ? active : active + 1),
      ArrowUp: () => go(active - 1),
      PageDown: () => go(active + room() - 1),
      PageUp: () => go(active - room() + 1),
      Home: () => go(0),
      End: () => go(number("total") - 1),
      ArrowRight: (link) => link?.classList.contains("entry--folder") && link.click(),
      ArrowLeft: goUp,
      " ": (link) => link?.closest("tr").querySelector("input").click(),
      Escape: () => document.querySelector(".keys__detail .panel__close")?.click(),
    };

    box.addEventListener("keydown", (event) => {
      const link = event.target.closest(".entry");
      if (event.altKey || (!link && event.target !== box)) {
        return;
      }
      active = link ? Number(link.closest("tr").dataset.row) : active;
      const lacksRow = !link && needRow.includes(event.key);
      // The row that the user has chosen is not known yet, or not in the page.
      const isEarly = searches > 0 ? event.key === "Enter" || event.key in moves : lacksRow && !isGone && !activeRow();
      if (event.ctrlKey || event.metaKey) {
        if (webetcdKeyboard.shortcut(event) === "a") {
          event.preventDefault();
          page.invokeMethodAsync("PickAll");
        }
      } else if (isEarly) {
        webetcdWait.ignore(event);
        if (searches === 0) {
          // The current row may have been scrolled out of the page. It returns for the next try.
          reveal();
          look();
        }
      } else if (lacksRow) {
        event.preventDefault();
        webetcdMessages.say(noRow);
      } else if (moves[event.key]) {
        event.preventDefault();
        if (needRow.includes(event.key)) {
          reveal();
        }
        moves[event.key](link, event);
      } else if (event.key.length === 1 && event.key !== "/") {
        event.preventDefault();
        type(event.key);
      }
    });

    box.addEventListener("focusin", (event) => {
      const link = event.target.closest("tr")?.querySelector(".entry");
      if (link) {
        box.querySelectorAll(".entry[tabindex='0']").forEach((other) => other.setAttribute("tabindex", "-1"));
        link.setAttribute("tabindex", "0");
        chooseRow(link.closest("tr"));
      }
    });

    function centre() {
      box.scrollTop = active * height - (box.clientHeight - headHeight() - height) / 2;
    }

    // The node names the row of the open key when it has read that far. A user who moves in the table is not disturbed.
    function showStart() {
      const isNew = start !== number("start");
      start = number("start");
      const rowsAbove = start - box.scrollTop / height;
      if (isNew && !box.contains(document.activeElement) && (rowsAbove < 0 || rowsAbove >= room())) {
        choose(start);
        centre();
      }
    }

    // The rows of a long folder arrive in batches. A user who scrolls meanwhile is not disturbed.
    let returning = takeReturnRow();
    function showReturn() {
      if (returning > 0 && returning < number("total")) {
        choose(start > 0 ? start : Math.ceil(returning));
        box.scrollTop = returning * height;
        returning = box.scrollTop < returning * height - 1 ? returning : 0;
      }
    }
    ["wheel", "pointerdown", "keydown"].forEach((kind) => box.addEventListener(kind, () => { returning = 0; }, { passive: true }));

    const isFocusLost = () => document.activeElement === document.body;
    new MutationObserver(() => {
      track();
      fill();
      showStart();
      showReturn();
      if (held === box && (isFocusLost() || document.activeElement === box) && !enter()) {
        box.focus({ preventScroll: true });
      }
      look();
    }).observe(box, { subtree: true, childList: true, attributes: true, attributeFilter: ["data-gap", "data-total", "data-start", "aria-current"] });
    box.addEventListener("scroll", look, { passive: true });
    new ResizeObserver(() => {
      height = box.querySelector("tr[data-row]")?.offsetHeight || height;
      fill();
      look();
    }).observe(box);
    fill();
    if (active > 0) {
      centre();
    }
    showReturn();
    if ([held, working].some((last) => last && !last.isConnected) && isFocusLost() && !enter()) {
      box.focus({ preventScroll: true });
    }
    showFolder();
    box.webetcdGo = go;
    box.webetcdTopRow = () => box.scrollTop / height;
    box.webetcdLookAgain = () => {
      looking = null;
      look();
    };
    box.webetcdEnter = () => enter() || box.focus({ preventScroll: true });
    box.webetcdResume = () => (isGone ? go(active) : box.webetcdEnter());
    box.webetcdDeletes = (key) => { deletedKey = key; };
  }

  function moveInTree(event, link) {
    const links = [...document.querySelectorAll(".tree__link")];
    const toggle = link.parentElement.querySelector(".tree__toggle");
    const isOpen = toggle?.getAttribute("aria-expanded") === "true";
    const parentOf = (child) => child.closest("ul")?.closest("li")?.querySelector(".tree__link") ?? links[0];
    const to = {
      ArrowDown: () => links[links.indexOf(link) + 1]?.focus(),
      ArrowUp: () => links[links.indexOf(link) - 1]?.focus(),
      ArrowRight: () => (toggle && !isOpen ? toggle.click() : links[links.indexOf(link) + 1]?.focus()),
      ArrowLeft: () => (isOpen ? toggle.click() : parentOf(link).focus()),
    }[event.key];
    if (to) {
      event.preventDefault();
      to();
    }
  }

  function moveInHits(event, link) {
    const other = { ArrowDown: "nextElementSibling", ArrowUp: "previousElementSibling" }[event.key];
    if (other) {
      event.preventDefault();
      link.parentElement[other]?.querySelector(".hit").focus();
    } else if (event.key === " ") {
      event.preventDefault();
      link.parentElement.querySelector("input").click();
    }
  }

  // The buttons of the open key name their keys of the keyboard. While its menu is open, Escape closes only the menu.
  function actOnOpenKey(event) {
    const shortcut = (event.shiftKey ? "Shift+" : "") + event.key;
    const button = event.key === "Escape" ? document.querySelector(".keys__detail .panel__close")
      : [...document.querySelectorAll(".keys__detail [aria-keyshortcuts]")].find((one) => one.getAttribute("aria-keyshortcuts") === shortcut);
    if (button && !document.querySelector(event.key === "Escape" ? ".writing, :popover-open" : ".writing")) {
      event.preventDefault();
      button.click();
    }
  }

  document.addEventListener("keydown", (event) => {
    const hit = event.target.closest?.(".hit");
    const treeLink = event.target.closest?.(".tree__link");
    const search = document.getElementById("keys-search");
    if (event.ctrlKey || event.metaKey || event.altKey) {
      return;
    }
    if (treeLink) {
      moveInTree(event, treeLink);
    } else if (hit) {
      moveInHits(event, hit);
    } else if (event.key === "/" && search && !event.target.closest("input, textarea, select, dialog, [contenteditable]")) {
      event.preventDefault();
      search.focus();
      search.select();
    } else if (event.key === "ArrowDown" && event.target === search) {
      event.preventDefault();
      document.querySelector(".hit")?.focus();
      document.querySelector(".keytable__box")?.webetcdGo?.(0);
    } else if (event.key === "ArrowDown" && event.target.matches("body, main, h1") && document.querySelector(".keytable__box")) {
      event.preventDefault();
      document.querySelector(".keytable__box").webetcdResume?.();
    } else if (event.target.closest(".keys__detail") && !event.target.closest("input, textarea, select, dialog") && !event.defaultPrevented) {
      actOnOpenKey(event);
    } else if (event.key === "F2" && event.target.matches("body, main, h1")) {
      actOnOpenKey(event);
    }
  });

  // Saves a file.
  async function save(name, stream) {
    const link = document.createElement("a");
    link.href = URL.createObjectURL(new Blob([await stream.arrayBuffer()]));
    link.download = name;
    link.click();
    setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
  }

  // Opens the file dialog. Browsers allow this only right after a click.
  function choose(field) {
    if (navigator.userActivation?.isActive) {
      field.click();
    }
  }

  // This call comes a round trip after the panel, so the user may be typing in it already.
  function focusPanel(title) {
    if (title && !title.closest(".bulk").contains(document.activeElement)) {
      title.focus();
    }
  }

  // Until then, keys would act on the row or the field that had the focus before.
  function focusWhenOpen(key) {
    webetcdWait.until(() => {
      const panel = document.querySelector(".keys__detail .panel");
      const isOpen = panel?.dataset.loadedKey === key;
      if (isOpen) {
        panel.querySelector(".panel__title").focus();
      }
      return isOpen;
    });
  }

  window.webetcdKeys = { attach, save, choose, focusPanel, focusWhenOpen };
})();
