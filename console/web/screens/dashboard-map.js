// A map of devices, coloured by their most urgent alarm. Only a device whose values can be trusted is green.
//
// The background is the panel's picture, or the tiles of the node's tile server, or both. A picture
// without bounds is a plan. Leaflet's own controls, popups and tooltips parse HTML, so the map uses none.

import { href } from '../base/address.js';
import { counted, json } from '../base/format.js';
import { deviceText, labelOf } from '../base/labels.js';
import { draw, h, keep } from '../base/nodes.js';
import { may } from '../base/rights.js';
import { view } from '../base/state.js';
import { followAlarms } from './alarms-panel.js';
import { leaflet, loadPicture } from './dashboard-leaflet.js';
import { followValues } from './dashboard-map-values.js';
import { LATITUDE, LONGITUDE, pointOf } from './dashboard-point.js';
import { read } from './devices-fields.js';
import { SEVERITIES, capital } from './shared-alarms.js';
import { doubtOf, doubtText } from './shared-present.js';
import { repeat } from './shared-repeat.js';
import { cell } from './sql-columns.js';

/** @typedef {import('../api').DashboardResult} Result */
/** @typedef {{ id: string, point: import('./dashboard-point.js').Point, facts: string[], isEmpty: boolean }} Placed */
/** @typedef {{ id: string, at: number[], state: string, text: string, doubt: string, remark: string }} Marked */

/** The least distance between two markers, in pixels. */
const APART = 36;
/** The room around the markers, for their names, the buttons and the legend. */
const MARGINS = { paddingTopLeft: [56, 24], paddingBottomRight: [72, 76] };
const STATES = [...SEVERITIES, 'unfit', 'stale', 'valueless', 'unknown', 'fine'];
/** @type {Record<string, string>} */
const WORDS = {
  unfit: 'Unfit value',
  stale: 'Stale value',
  valueless: 'No value',
  unknown: 'State unknown',
  fine: 'No alarm',
};
const wordFor = (/** @type {string} */ state) => WORDS[state] ?? capital(state);

/** A device's first row with a position counts. @param {Result} result @param {boolean} isPlan */
function devicesOf({ columns = [], rows = [] }, isPlan) {
  /** @type {Map<string, Placed>} */
  const placed = new Map();
  const ids = new Set(),
    found = [LATITUDE, LONGITUDE].map((like) => columns.find((name) => like.test(name)) ?? ''),
    pair = found.every(Boolean) ? found : [],
    others = columns.filter((name) => name !== 'deviceId' && !pair.includes(name));
  const measured = others.filter((name) =>
    rows.some((row) => read(row, ['$present', name]) && !pointOf(cell(row, name))),
  );
  for (const row of rows) {
    const id = String(cell(row, 'deviceId'));
    const points = others.map((name) => pointOf(cell(row, name)));
    const joined = pointOf({ lat: cell(row, pair[0]), lon: cell(row, pair[1]) });
    const point = [...points, joined].find((p) => p && 'x' in p === isPlan);
    const facts = others.flatMap((name, i) =>
      points[i] || (cell(row, name) ?? null) === null
        ? []
        : `${name}: ${json(cell(row, name), { longest: 60 })}`,
    );
    const isEmpty = measured.length > 0 && measured.every((name) => cell(row, name) === null);
    ids.add(id);
    if (point && !placed.has(id)) placed.set(id, { id, point, facts, isEmpty });
  }
  return { placed, missing: ids.size - placed.size };
}

/** The name of a marker. A group has the name of its most urgent device. @param {Marked[]} members */
function nameOf([{ id }, ...others]) {
  const name = labelOf(id) || id;
  // Long names often differ only at their ends.
  const short = name.length > 20 ? `${name.slice(0, 10)}…${name.slice(-6)}` : name;
  return others.length ? `${short} +${others.length}` : short;
}

/** The remark below a marker. A group counts its devices whose values cannot be trusted. @param {Marked[]} members */
function remarkOf(members) {
  if (members.length === 1) return members[0].remark;
  const counts = ['unfit', 'stale'].flatMap((doubt) => {
    const n = members.filter((member) => member.doubt === doubt).length;
    return n ? `${n} ${doubt}` : [];
  });
  return counts.join(', ');
}

/**
 * Returns the groups whose names cover neither a marker nor the name of a more urgent group. The
 * sizes follow dashboard.css.
 * @param {Marked[][]} groups the most urgent first @param {(at: number[]) => { x: number, y: number }} pixelOf
 */
function withRoomForNames(groups, pixelOf) {
  const pixels = groups.map(([{ at }]) => pixelOf(at));
  // A box has a centre, and half of its width and height.
  const taken = pixels.map(({ x, y }) => ({ x, y, dx: 10, dy: 10 }));
  return groups.filter((members, i) => {
    const remark = remarkOf(members);
    const dx = Math.min(70, 4 + 3.5 * Math.max(nameOf(members).length, remark.length));
    const dy = remark ? 16 : 9;
    const [x, y] = [pixels[i].x, pixels[i].y + 11 + dy];
    const isFree = taken.every(
      (box) => Math.abs(box.x - x) >= box.dx + dx || Math.abs(box.y - y) >= box.dy + dy,
    );
    if (isFree) taken.push({ x, y, dx, dy });
    return isFree;
  });
}

/**
 * A click on the background makes the node send the event `place`, whose detail is the position.
 * @param {import('../api').DashboardPanel} panel
 * @param {import('./dashboard-panel.js').Surroundings} page
 * @param {AbortSignal} signal
 */
export function mapPanel({ picture, bounds, title }, page, signal) {
  const isPlan = Boolean(picture && !bounds),
    tiles = isPlan ? undefined : page.tiles();
  const [area, cover] = keep(() => [
    h('div', {
      class: isPlan ? 'ground plan' : 'ground',
      // Leaflet makes an element that is not yet on the page relative, which leaves it no height.
      style: { position: 'absolute' },
      role: 'group',
      'aria-label': `Map: ${title ?? 'devices'}`,
    }),
    h('div', { class: 'cover' }),
  ]);
  /** @type {any} */
  let L;
  /** @type {any} */
  let map;
  /** The edges of the picture, in the map's coordinates. @type {number[][] | undefined} */
  let edges = bounds && [bounds.slice(0, 2), bounds.slice(2)];
  /** @type {Result} */
  let result = {};
  let devices = devicesOf(result, isPlan);
  /** @type {Map<string, { marker: any, element: HTMLElement }>} */
  const markers = new Map();
  /** @type {import('./shared-alarms.js').PageReading} */
  let alarms = {};
  /** @type {unknown} */
  let error = null;
  /** The user has chosen a view, so moving devices and a new size must not change it. */
  let moved = false;
  /** The first device of the group whose devices are listed. */
  let listed = '';
  /** The devices whose alarms have been read. A new device must not look fine before that. @type {Set<string>} */
  let checked = new Set();

  /** @param {Placed['point']} p */
  const coordinates = (p) =>
    'x' in p ? [-p.y, (p.x * (edges?.[1][1] ?? 0)) / 100] : [p.lat, p.lon];

  function fit() {
    const points = [...devices.placed.values()].map((d) => coordinates(d.point));
    const all = isPlan || !points.length ? edges : points;
    moved = false;
    map?.fitBounds(
      all ?? [
        [-50, -120],
        [65, 140],
      ],
      { ...(isPlan ? { padding: [4, 4] } : MARGINS), maxZoom: isPlan ? 8 : 17, animate: false },
    );
  }

  async function create() {
    const [library, canvas] = await Promise.all([
      leaflet(),
      picture && loadPicture(page.name, picture, signal),
    ]);
    signal.throwIfAborted();
    L = library;
    map = L.map(area, {
      crs: isPlan ? L.CRS.Simple : L.CRS.EPSG3857,
      minZoom: isPlan ? -2 : 0,
      maxZoom: isPlan ? 8 : 19,
      zoomSnap: tiles ? 1 : 0,
      zoomControl: false,
      attributionControl: false,
      zoomAnimation: false,
      trackResize: false,
      // The wheel and a single finger scroll the page.
      scrollWheelZoom: false,
      dragging: !L.Browser.mobile,
    });
    if (tiles) L.tileLayer(tiles.url, { maxZoom: 19, referrerPolicy: 'strict-origin' }).addTo(map);
    if (canvas && isPlan)
      edges = [
        [-100, 0],
        [0, (100 * canvas.width) / canvas.height],
      ];
    if (canvas) L.svgOverlay(canvas, edges).addTo(map);
    map.on('dragstart dblclick keydown', () => (moved = true));
    map.on('moveend', () => redraw());
    map.on('click', (/** @type {any} */ { latlng: { lat, lng } }) => {
      const round = (/** @type {number} */ n) => Number(n.toFixed(isPlan ? 1 : 6));
      const point = isPlan
        ? { x: round((100 * lng) / (edges?.[1][1] ?? 1)), y: round(-lat) }
        : { lat: round(lat), lon: round(lng) };
      if (pointOf(point))
        area.dispatchEvent(new CustomEvent('place', { bubbles: true, detail: point }));
    });
    area.addEventListener('touchmove', (e) => (moved ||= e.touches.length > 1), { passive: true });
    const size = new ResizeObserver(() => {
      map.invalidateSize({ animate: false });
      if (!moved) fit();
    });
    size.observe(area);
    signal.addEventListener('abort', () => {
      size.disconnect();
      map.remove();
    });
    fit();
  }

  /** Returns the devices with their states, the most urgent first. @returns {Marked[]} */
  function withStates() {
    const active = Map.groupBy(alarms.value?.alarms ?? [], (a) => a.deviceId ?? a.key);
    const isComplete =
      !alarms.error && alarms.value && alarms.value.total === alarms.value.alarms.length;
    const all = [...devices.placed.values()].map(({ id, point, facts, isEmpty }) => {
      const own = active.get(id) ?? [];
      const known = values.of(id);
      const lack = doubtOf(known?.worst) || (isEmpty || known?.isEmpty ? 'valueless' : '');
      const calm = known && isComplete && checked.has(id) ? 'fine' : 'unknown';
      const state = own[0]?.severity ?? (lack || calm);
      const remark = doubtText(known?.worst);
      const words = own.length
        ? own.map((a) => `${capital(a.severity)}: ${a.rule}`)
        : [wordFor(state)];
      if (known?.worst) words.push(`${known.worst.name}: ${remark}`);
      return {
        id,
        at: coordinates(point),
        state,
        doubt: doubtOf(known?.worst),
        remark,
        text: [deviceText(id), ...words, ...facts].join(' · '),
      };
    });
    return all.sort((a, b) => STATES.indexOf(a.state) - STATES.indexOf(b.state));
  }

  /** Joins the devices whose markers would overlap. A group stands at its most urgent device, so it never hides an alarm. @param {Marked[]} all */
  function grouped(all) {
    /** @type {{ pixel: any, members: Marked[] }[]} */
    const groups = [];
    for (const device of all) {
      const pixel = map.project(device.at);
      const near = groups.find((g) => g.pixel.distanceTo(pixel) < APART);
      if (near) near.members.push(device);
      else groups.push({ pixel, members: [device] });
    }
    return groups.map((g) => g.members);
  }

  /** Zooms in on a group, or lists its devices if no zoom can separate them. @param {Marked[]} members */
  function open(members) {
    const around = L.latLngBounds(members.map((m) => m.at));
    moved = true;
    if (map.getZoom() >= map.getMaxZoom() || around.getNorthEast().equals(around.getSouthWest())) {
      listed = listed === members[0].id ? '' : members[0].id;
      redraw();
    } else {
      map.fitBounds(around, { ...MARGINS, animate: false });
    }
  }

  /** The marker's own label says the same to a screen reader. @param {Marked[]} members @param {boolean} shown */
  const caption = (members, shown) =>
    h(
      'span',
      { class: shown ? 'pin-name shown' : 'pin-name', 'aria-hidden': 'true' },
      nameOf(members),
      remarkOf(members) && h('small', {}, remarkOf(members)),
    );

  /** @param {Marked[]} members */
  function pin(members) {
    const [{ id, at, state, text }] = members;
    const focus = () => map.panInside(at, { animate: false });
    if (members.length > 1) {
      const remark = remarkOf(members);
      const name = `Show ${members.length} devices${remark && ` (${remark})`}, among them ${text}`;
      const click = () => open(members);
      return h(
        'button',
        {
          type: 'button',
          class: `pin several ${state}`,
          title: name,
          'aria-label': name,
          focus,
          click,
        },
        h('b', {}, members.length),
      );
    }
    return h('a', {
      class: `pin ${state}`,
      title: text,
      focus,
      ...(!page.preview && { href: href('devices', id), 'aria-label': text }),
    });
  }

  /** Makes the markers match the groups. @param {Marked[][]} groups */
  function mark(groups) {
    const wanted = new Set(groups.map(([first]) => first.id));
    for (const [id, { marker }] of markers) {
      if (wanted.has(id)) continue;
      marker.remove();
      markers.delete(id);
    }
    const inView = groups.filter(([first]) => map.getBounds().contains(first.at));
    const named = new Set(withRoomForNames(inView, (at) => map.project(at)));
    for (const members of groups) {
      const [{ id, at }] = members;
      const { marker, element } = markers.get(id) ?? addMarker(id, at);
      marker.setLatLng(at);
      draw(element, () => [pin(members), caption(members, named.has(members))]);
    }
  }

  /** @param {string} id @param {number[]} at */
  function addMarker(id, at) {
    const element = keep(() => h('div', {}));
    L.DomEvent.disableClickPropagation(element);
    const icon = L.divIcon({ html: element, className: '', iconSize: [24, 24] });
    const added = {
      marker: L.marker(at, { icon, keyboard: false, riseOnHover: true, riseOffset: 10_000 }).addTo(
        map,
      ),
      element,
    };
    markers.set(id, added);
    return added;
  }

  /** @param {string} name @param {string} text @param {() => void} click */
  const tool = (name, text, click) =>
    h('button', { type: 'button', 'aria-label': name, title: name, click }, text);
  const zoom = (/** @type {number} */ steps) => () => {
    moved = true;
    map.setZoom(map.getZoom() + steps);
  };

  const redraw = view(cover, signal, () => {
    if (!map)
      return error ? h('p', { class: 'blank' }, /** @type {Error} */ (error).message) : null;
    const all = withStates(),
      groups = grouped(all);
    const counts = Map.groupBy(all, (device) => device.state);
    const list = groups.find((members) => members.length > 1 && members[0].id === listed);
    mark(groups);
    return [
      list &&
        h(
          'ul',
          { class: 'map-list', 'aria-label': 'Devices at this place' },
          list.map(({ id, state, text }) =>
            h(
              'li',
              { key: id },
              h('i', { class: `pin ${state}` }),
              h(
                'a',
                { href: page.preview ? null : href('devices', id), title: text },
                deviceText(id),
              ),
            ),
          ),
        ),
      h(
        'div',
        { class: 'map-tools' },
        tool('Zoom in', '+', zoom(1)),
        tool('Zoom out', '−', zoom(-1)),
        tool('Show all devices', 'All', fit),
      ),
      h(
        'ul',
        { class: 'map-key', 'aria-label': 'Legend' },
        STATES.map(
          (state) =>
            counts.has(state) &&
            h(
              'li',
              {},
              h('i', { class: `pin ${state}` }),
              `${wordFor(state)}: ${counts.get(state)?.length}`,
            ),
        ),
        !result.rows?.length && h('li', {}, 'No device matches.'),
        devices.missing > 0 &&
          h(
            'li',
            {},
            `${counted(devices.missing, 'device')} without a ${isPlan ? 'place on this plan' : 'position'}`,
          ),
        result.truncated && h('li', { class: 'late' }, 'Some devices are left out.'),
        tiles?.attribution && h('li', { class: 'credit' }, tiles.attribution),
      ),
    ];
  });

  const created = new AbortController();
  repeat(AbortSignal.any([signal, created.signal]), create, (reading) => {
    error = reading.error;
    if (!error) created.abort();
    redraw();
  });
  const ids = () => [...devices.placed.keys()];
  const values = followValues(ids, signal, redraw);
  /** @type {string[]} */
  let asked = [];
  const readAlarms =
    may('list_alarms') &&
    followAlarms(
      { limit: 1000 },
      () => (asked = ids()),
      signal,
      (next) => {
        [alarms, checked] = [next, new Set(asked)];
        redraw();
      },
    );

  const node = keep(() => h('div', { class: 'map' }, area, cover));
  return (/** @type {Result} */ next) => {
    if (next === result) return node;
    const before = ids().join('\n');
    [result, devices] = [next, devicesOf(next, isPlan)];
    const areOthers = ids().join('\n') !== before;
    if (areOthers && readAlarms) readAlarms();
    if (areOthers) values.again();
    const inView = () =>
      [...devices.placed.values()].some((d) => map.getBounds().contains(coordinates(d.point)));
    // In the editor, the view must stay while the user places devices.
    if (map && (!moved || (areOthers && !inView())) && !(page.preview && before && inView())) fit();
    redraw();
    return node;
  };
}
