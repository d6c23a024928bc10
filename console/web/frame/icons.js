// The line icons of the frame. Each icon is one path on a grid of 16 by 16 pixels.

import { s } from '../base/nodes.js';

/** @param {number} x @param {number} y @param {number} r */
const circle = (x, y, r) => `M${x - r} ${y}a${r} ${r} 0 1 0 ${2 * r} 0a${r} ${r} 0 1 0 ${-2 * r} 0`;

/** @type {Record<string, string>} */
const paths = {
  overview: 'M2 7l6-5 6 5v7h-4v-4H6v4H2z',
  alarms: 'M2 12h12l-2-3V6a4 4 0 0 0-8 0v3zM6.5 14.5h3',
  devices: 'M4 4h8v8H4zM6 2v2m4-2v2m-4 8v2m4-2v2M2 6h2m-2 4h2m8-4h2m-2 4h2',
  types: 'M2 2h6l6 6-6 6-6-6zM5 5.5h1',
  provisioning: `${circle(8, 8, 6)}M8 5.5v5M5.5 8h5`,
  jobs: 'M2 4l1.5 1.5L6 3M2 11l1.5 1.5L6 10m3-5.5h5m-5 7h5',
  updates: 'M8 2v8M5 7l3 3 3-3m-9 4v3h12v-3',
  telemetry: 'M1 8h3l2-5 4 10 2-5h3',
  results: 'M2 2v12h12M5 10l3-4 2 2 4-4',
  dashboards: 'M2 2h5v7H2zM9 2h5v3H9zM9 7h5v7H9zM2 11h5v3H2z',
  sql: 'M3 4a5 2 0 0 1 10 0v8a5 2 0 0 1-10 0zM3 4a5 2 0 0 0 10 0M3 8a5 2 0 0 0 10 0',
  mqtt: 'M2 2a12 12 0 0 1 12 12M2 6a8 8 0 0 1 8 8M2 10a4 4 0 0 1 4 4H2z',
  files: 'M3 2h6l4 4v8H3zM9 2v4h4',
  pipelines: 'M2 3h12L9.5 8.5V14l-3-2V8.5z',
  routes: 'M2 8h3l4-4h5M5 8l4 4h5M12 2l2 2-2 2m0 4l2 2-2 2',
  sinks: 'M7 2H2v12h5M6 8h8m-3-3l3 3-3 3',
  'dead-letters': 'M8 13H2V3h12v5M2 4l6 4 6-4m-3 7l3 3m0-3l-3 3',
  nodes: 'M2 2h12v5H2zM2 9h12v5H2zM4.5 4.5h1m-1 7h1',
  topics: 'M8 2l6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
  metrics: 'M3 13a6.5 6.5 0 1 1 10 0zM8 10l3-4',
  pools: `${circle(8, 8, 6)}M8 2v6l5 3`,
  users: `${circle(6, 5, 2.5)}M1 14a5 4 0 0 1 10 0M11 3a2 2 0 0 1 0 4m2 3.5q2 1 2 3.5`,
  certificates: `${circle(8, 6, 4)}M5.5 9.5v5L8 13l2.5 1.5v-5`,
  access: `${circle(5, 11, 3)}M7 9l7-7m-2 2l2 2`,
  audit: 'M3 2h10v12H3zM6 5h4M6 8h4m-4 3h2',
  manual: 'M8 4Q5 2 1.5 3v10Q5 12 8 14q3-2 6.5-1V3Q11 2 8 4v10',
  account: `${circle(8, 5, 3)}M2.5 14a5.5 4 0 0 1 11 0`,
  terminal: 'M2 4l4 4-4 4m6 0h6',
  menu: 'M2 4h12M2 8h12M2 12h12',
  close: 'M3 3l10 10m0-10L3 13',
};

/** A decorative icon, which screen readers skip. @param {string} name */
export const icon = (name) =>
  s(
    'svg',
    { class: 'icon', viewBox: '0 0 16 16', 'aria-hidden': 'true' },
    s('path', { d: paths[name] }),
  );
