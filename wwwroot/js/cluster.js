// Moves the drawings of the cluster: heartbeats, votes and the rings of election timeouts, live and in the replay of an election.
"use strict";
(() => {
  const still = matchMedia("(prefers-reduced-motion: reduce)");
  const svgNames = "http://www.w3.org/2000/svg";

  // A heartbeat and its answer take less than a millisecond. They are drawn slowly enough to be seen, and less often than they are sent.
  const beatMs = 1500;
  const flightMs = 750;
  const frameMs = 30;
  const edge = 40;

  // The same shapes as in the sequence diagram of an election.
  const shapes = {
    beat: "M0 -4 a4 4 0 1 0 .01 0Z",
    answer: "M0 -2.8 a2.8 2.8 0 1 0 .01 0Z",
    ask: "M0 -8 L8.5 6.5 H-8.5 Z",
    grant: "M0 -8.5 a8.5 8.5 0 1 0 .01 0Z M-3.8 .3 -1 3 4 -2.6",
    refuse: "M0 -8.5 a8.5 8.5 0 1 0 .01 0Z M-3.2 -3.2 3.2 3.2 M3.2 -3.2 -3.2 3.2",
  };

  const clamp = (value) => Math.min(Math.max(value, 0), 1);
  const smooth = (part) => part * part * (3 - 2 * part);

  function nodesOf(svg) {
    const nodes = new Map();
    for (const element of svg.getElementsByClassName("node")) {
      nodes.set(element.dataset.id, { element, x: +element.dataset.x, y: +element.dataset.y, role: element.dataset.role });
    }
    return nodes;
  }

  // A message between two circles; part 0 is the start, 1 the arrival.
  function messageAt(from, to, part, kind, isFaint) {
    const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
    const way = edge + (length - 2 * edge) * part;
    return { x: from.x + ((to.x - from.x) / length) * way, y: from.y + ((to.y - from.y) / length) * way, kind, isFaint };
  }

  // Shows these messages, with elements of the last frame.
  function show(svg, messages) {
    const sky = svg.querySelector(".topology__sky");
    while (sky.childElementCount > messages.length) {
      sky.lastElementChild.remove();
    }
    while (sky.childElementCount < messages.length) {
      sky.append(document.createElementNS(svgNames, "path"));
    }
    messages.forEach((message, i) => {
      const element = sky.children[i];
      const name = `message message--${message.kind}${message.isFaint ? " message--faint" : ""}`;
      if (element.getAttribute("class") !== name) {
        element.setAttribute("class", name);
        element.setAttribute("d", shapes[message.kind]);
      }
      element.setAttribute("transform", `translate(${message.x.toFixed(1)} ${message.y.toFixed(1)})`);
    });
  }

  function setRing(node, level) {
    node.element.querySelector(".node__ring").setAttribute("stroke-dasharray", `${(100 * clamp(level)).toFixed(1)} 100`);
  }

  // Heartbeats of the leader and the answers to them. On a broken link, they end half way.
  function beats(svg, nodes, part, isReplay) {
    const messages = [];
    for (const link of svg.getElementsByClassName("link")) {
      const ends = [nodes.get(link.dataset.from), nodes.get(link.dataset.to)];
      const leader = ends.find((end) => end?.role === "leader");
      const other = ends.find((end) => end && end !== leader);
      if (!leader || !other || (isReplay && link.dataset.state !== "flows")) {
        continue;
      }
      if (link.dataset.state === "broken") {
        if (part < 0.25) {
          messages.push(messageAt(leader, other, part * 1.7, "beat", part > 0.15));
        }
      } else if (part < 0.4) {
        messages.push(messageAt(leader, other, smooth(part / 0.4), "beat"));
      } else if (part >= 0.46 && part < 0.86) {
        messages.push(messageAt(other, leader, smooth((part - 0.46) / 0.4), "answer"));
      }
    }
    return messages;
  }

  const drawings = new WeakMap();

  function stateOf(svg) {
    let state = drawings.get(svg);
    if (!state) {
      state = { silences: new Map(), news: "", seen: new Set(), flights: [], isNew: true };
      drawings.set(svg, state);
    }
    return state;
  }

  // Takes new votes. Messages of one kind from one member leave together; the next ones leave when these have arrived, as they did.
  function takeNews(svg, state, now) {
    const news = svg.dataset.news ?? "";
    if (news === state.news && !state.isNew) {
      return;
    }
    state.news = news;
    let last = state.flights.at(-1);
    for (const message of news ? JSON.parse(news) : []) {
      if (state.seen.has(message.id)) {
        continue;
      }
      state.seen.add(message.id);
      if (!state.isNew) {
        const isTogether = last && last.from === message.from && last.kind === message.kind && last.isPreVote === message.isPreVote;
        const start = isTogether ? last.start : Math.max(now, last ? last.start + flightMs * 0.9 : now);
        last = { ...message, start };
        state.flights.push(last);
      }
    }
    state.isNew = false;
  }

  const isBroken = (svg, first, second) => [...svg.getElementsByClassName("link")]
    .some(({ dataset }) => dataset.state === "broken" && [dataset.from, dataset.to].includes(first) && [dataset.from, dataset.to].includes(second));

  function moveLive(svg, now) {
    const state = stateOf(svg);
    const nodes = nodesOf(svg);
    takeNews(svg, state, now);
    state.flights = state.flights.filter((flight) => now < flight.start + flightMs);
    const part = (now % beatMs) / beatMs;
    const messages = state.flights.length > 0
      ? state.flights.filter((flight) => now >= flight.start && nodes.has(flight.from) && nodes.has(flight.to))
          .map((flight) => {
            const way = (now - flight.start) / flightMs;
            const isLost = isBroken(svg, flight.from, flight.to);
            return messageAt(nodes.get(flight.from), nodes.get(flight.to), isLost ? way * 0.45 : smooth(way), flight.kind, isLost && way > 0.7);
          })
      : beats(svg, nodes, part);
    show(svg, messages);

    for (const [id, node] of nodes) {
      const { silent, timeout } = node.element.dataset;
      if (!timeout) {
        setRing(node, 1);
        continue;
      }
      if (!silent) {
        // Each heartbeat starts the timeout again.
        state.silences.delete(id);
        setRing(node, 1 - 0.1 * ((part + 0.6) % 1));
        continue;
      }
      // The node reports the silence four times a second; between two reports, the ring goes on.
      let silence = state.silences.get(id);
      if (!silence || silence.reported !== silent) {
        silence = { reported: silent, at: now };
        state.silences.set(id, silence);
      }
      setRing(node, 1 - (+silent + now - silence.at) / +timeout);
    }
  }

  const replays = new WeakMap();

  // A new election plays by itself once. It waits until the live drawing has shown the result, and the events of all members have arrived.
  const newsDelayMs = 1500;
  const played = new Set();
  let news = { election: "", at: 0, failures: [] };

  // Whether a member or a link has failed since the last call with this state. A replay must not hide that.
  function hasNewFailure(replay, state) {
    const known = state.failures;
    state.failures = failuresOf(replay);
    return state.failures.some((failure) => !known.includes(failure));
  }

  const failuresOf = (replay) => replay.dataset.failures?.split(",").filter(Boolean) ?? [];

  // Returns the last item that has begun, or undefined.
  const latest = (items, time) => items.findLast((item) => item.at <= time);

  function clockText(film, time) {
    const next = film.moments.findIndex((moment) => moment.at > time);
    const [from, to] = next < 0 ? [film.moments.at(-1), film.moments.at(-1)] : [film.moments[Math.max(next - 1, 0)], film.moments[next]];
    const length = to.at - from.at;
    const ms = length > 0 ? from.real + (to.real - from.real) * clamp((time - from.at) / length) : from.real;
    const sign = ms < -0.05 ? "−" : "+";
    const size = Math.abs(ms);
    return sign + (size < 10 ? `${size.toFixed(1)} ms` : size < 1000 ? `${size.toFixed(0)} ms` : `${(size / 1000).toFixed(2)} s`);
  }

  // Marks a step in the diagram of the election; 0 for none.
  function markStep(number) {
    for (const step of document.querySelectorAll(".election [data-step]")) {
      step.toggleAttribute("data-current", +step.dataset.step === number);
    }
  }

  const write = (element, text) => {
    if (!element) {
      return;
    }
    const node = element.firstChild ?? element.appendChild(document.createTextNode(""));
    if (node.nodeValue !== text) {
      node.nodeValue = text;
    }
  };

  function draw(replay, state) {
    const { film } = state;
    // Without motion, only whole steps are shown, with their messages half way.
    const moment = latest(film.moments, state.time);
    const time = still.matches ? moment?.at ?? 0 : state.time;
    const flightTime = still.matches ? time + flightMs / 2 : time;
    const svg = replay.querySelector(".replay__then .topology");
    const nodes = nodesOf(svg);
    for (const [id, node] of nodes) {
      const isCause = film.cause.leader?.member === id && time < film.cause.until;
      const role = isCause ? film.cause.leader : latest(film.roles.filter((item) => item.member === id), time);
      node.word = role?.word || "not known";
      node.role = role?.role ?? "unknown";
      node.element.dataset.role = node.role;
      write(node.element.querySelector(".node__role"), role?.word ?? "");
      write(node.element.querySelector(".node__note"), role?.note ?? "");
      const countdown = film.countdowns.find((item) => item.member === id && time >= item.at && time <= item.until);
      const isAsking = node.role === "candidate" || node.role === "pre-candidate";
      setRing(node, countdown ? countdown.from + (countdown.to - countdown.from) * ((time - countdown.at) / Math.max(1, countdown.until - countdown.at)) : isAsking ? 0 : 1);

      // While its timeout runs, a member receives nothing from its leader.
      node.hears = countdown ? "" : role?.leader;
    }
    for (const link of svg.getElementsByClassName("link")) {
      const { from, to } = link.dataset;
      const isGone = [from, to].some((id) => ["down", "unreachable", "unknown"].includes(nodes.get(id)?.role));
      const leads = (leader, other) => nodes.get(leader)?.role === "leader" && nodes.get(other)?.hears === leader;
      const isCut = film.cause.cuts.some((cut) => time < cut.until && [from, to].includes(cut.from) && [from, to].includes(cut.to));
      link.dataset.state = isCut ? "broken" : isGone ? "gone" : leads(from, to) || leads(to, from) ? "flows" : "peer";
    }
    for (const listed of document.querySelectorAll("[data-replayed-role]")) {
      write(listed, nodes.get(listed.dataset.replayedRole)?.word ?? "no member yet");
    }
    const messages = film.messages
      .filter((message) => flightTime >= message.at && flightTime < message.until && nodes.has(message.from) && nodes.has(message.to))
      .map((message) => {
        const part = (flightTime - message.at) / (message.until - message.at);
        return messageAt(nodes.get(message.from), nodes.get(message.to), message.isLost ? part * 0.6 : smooth(part), message.kind, message.isLost && part > 0.6);
      });
    show(svg, messages.length > 0 || still.matches ? messages : beats(svg, nodes, (time % beatMs) / beatMs, true));

    const clock = clockText(film, time);
    markStep(film.moments.indexOf(moment) + 1);
    const place = moment ? `Step ${film.moments.indexOf(moment) + 1} of ${film.moments.length} · ${clock}` : "";
    const text = moment?.text ?? film.cause.text;
    write(replay.querySelector("[data-clock]"), place);
    write(replay.querySelector("[data-line]"), text);
    const scrubber = replay.querySelector("[data-scrub]");
    scrubber.value = state.time;
    scrubber.setAttribute("aria-valuetext", moment ? `${place}: ${text}` : text);
    scrubber.style.setProperty("--played", `${(100 * state.time) / film.length}%`);
    write(replay.querySelector("[data-play-text]"), state.isPlaying ? "Pause" : "Replay");
    replay.toggleAttribute("data-playing", state.isPlaying);
    replay.toggleAttribute("data-replaying", true);
  }

  // Shows the present again.
  function endReplay(replay) {
    played.add(replays.get(replay)?.election);
    replays.delete(replay);
    replay.removeAttribute("data-playing");
    replay.removeAttribute("data-replaying");
    markStep(0);
    write(replay.querySelector("[data-clock]"), "");
    write(replay.querySelector("[data-line]"), "");
    write(replay.querySelector("[data-play-text]"), "Replay");
    const scrubber = replay.querySelector("[data-scrub]");
    if (scrubber) {
      scrubber.value = 0;
      scrubber.style.removeProperty("--played");
      scrubber.removeAttribute("aria-valuetext");
    }
  }

  // The replay, begun if necessary. When more events of the same election arrive, it goes on with them.
  function stateOfReplay(replay) {
    let state = replays.get(replay);
    if (state?.source !== replay.dataset.film) {
      const film = JSON.parse(replay.dataset.film);
      state = state?.election === replay.dataset.election ? { ...state, film } : { film, election: replay.dataset.election, time: 0, isPlaying: false };
      state.source = replay.dataset.film;
      replays.set(replay, state);
    }
    return state;
  }

  function seek(replay, time) {
    const state = stateOfReplay(replay);
    state.time = Math.min(Math.max(time, 0), state.film.length);
    draw(replay, state);
  }

  function toggle(replay) {
    const state = stateOfReplay(replay);
    state.isPlaying = !state.isPlaying;
    state.failures = failuresOf(replay);
    if (state.time >= state.film.length) {
      state.time = 0;
    }
    draw(replay, state);
  }

  function playNews(replay, now) {
    const { election } = replay.dataset;
    if (news.election !== election) {
      news = { election, at: now, failures: failuresOf(replay) };
    }
    if (hasNewFailure(replay, news)) {
      played.add(election);
    }
    if (now - news.at >= newsDelayMs && !played.has(election) && !replay.hasAttribute("data-replaying")) {
      played.add(election);
      toggle(replay);
    }
  }

  const replayOf = (event, part) => event.target.closest?.(part)?.closest(".replay");

  document.addEventListener("click", (event) => {
    const replay = replayOf(event, "[data-play]");
    if (replay) {
      toggle(replay);
      return;
    }
    const ended = replayOf(event, "[data-live]");
    if (ended) {
      endReplay(ended);
      ended.querySelector("[data-scrub]").focus();
    } else if (event.target.closest?.("[data-experiment], .replay__then")) {
      // The effect of an experiment is in the live drawing, and so are the links to the members.
      document.querySelectorAll(".replay[data-replaying]").forEach(endReplay);
    }
  });
  // A lesson's button is disabled after its click, and "Repair everything" disappears. Either would drop the focus.
  document.addEventListener("click", (event) => {
    if (event.target.closest?.(".lessons__start, .lessons__repair")) {
      document.querySelector(".lessons__more").focus({ preventScroll: true });
    }
  });
  document.addEventListener("input", (event) => {
    const replay = replayOf(event, "[data-scrub]");
    if (replay) {
      stateOfReplay(replay).isPlaying = false;
      seek(replay, +event.target.value);
    }
  });
  // The arrow keys go from step to step, on the slider and on the buttons beside it.
  document.addEventListener("keydown", (event) => {
    const replay = replayOf(event, ".replay__controls");
    if (!replay || event.altKey || event.ctrlKey || event.metaKey) {
      return;
    }
    const state = stateOfReplay(replay);
    const moments = state.film.moments;
    const forward = event.key === "ArrowRight" || event.key === "ArrowUp";
    if (event.key === "Escape") {
      // The button "Live" disappears.
      if (event.target.matches("[data-live]")) {
        replay.querySelector("[data-scrub]").focus();
      }
      endReplay(replay);
    } else if (event.key === " " && event.target.matches("[data-scrub]")) {
      event.preventDefault();
      toggle(replay);
    } else if (forward || event.key === "ArrowLeft" || event.key === "ArrowDown") {
      event.preventDefault();
      state.isPlaying = false;
      const target = forward ? moments.find((moment) => moment.at > state.time + 1) : moments.findLast((moment) => moment.at < state.time - 1);
      seek(replay, target?.at ?? (forward ? state.film.length : 0));
    }
  });

  const isSeen = (element) => {
    const box = element.getBoundingClientRect();
    return box.width > 0 && box.bottom > 0 && box.top < innerHeight;
  };

  let last = 0;
  function frame(now) {
    const passed = now - last;
    if (passed >= frameMs) {
      last = now;
      for (const svg of document.getElementsByClassName("topology--live")) {
        if (still.matches) {
          show(svg, []);
        } else if (isSeen(svg)) {
          moveLive(svg, now);
        }
      }
      for (const replay of document.querySelectorAll(".replay[data-replaying]")) {
        // The present is more interesting than an election that is no longer selected.
        const isSelected = replay.dataset.film && replays.get(replay)?.election === replay.dataset.election;
        const hasNewEvents = replays.get(replay)?.source !== replay.dataset.film;
        const state = isSelected ? stateOfReplay(replay) : null;
        if (!state || (state.isPlaying && (state.time >= state.film.length || hasNewFailure(replay, state)))) {
          endReplay(replay);
        } else if (state.isPlaying) {
          seek(replay, state.time + Math.min(passed, 100));
        } else if (hasNewEvents) {
          draw(replay, state);
        }
      }
      if (!still.matches) {
        document.querySelectorAll(".replay[data-new][data-film]").forEach((replay) => playNews(replay, now));
      }
    }
    if (still.matches || document.getElementsByClassName("topology--live").length === 0) {
      setTimeout(() => requestAnimationFrame(frame), 300);
    } else {
      requestAnimationFrame(frame);
    }
  }
  requestAnimationFrame(frame);
})();
