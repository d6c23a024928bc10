// What depends on stale or unfit values is neither painted as good nor drawn as a lasting state.
import { deepEqual, doesNotMatch, match } from 'node:assert/strict';
import { inPage, test } from '../console.js';

test('a state ends when its reading turns stale, and the next reading brings it back', async () => {
  const found = await inPage(async (load) => {
    const { stretches } = await load('screens/dashboard-stretches.js');
    const unknown = [{ from: 100, to: 150 }, { from: 170 }];
    return stretches({ times: [99, 150] }, [0, 0], { from: 100, to: 200 }, unknown);
  });
  deepEqual(found, [
    { state: null, from: 100, to: 150 },
    { state: 0, from: 150, to: 170 },
    { state: null, from: 170, to: 200 },
  ]);
});

test('no kind of panel calls a count over stale values good', async () => {
  const texts = await inPage(async (load) => {
    const { panelView } = await load('screens/dashboard-panel.js');
    const { draw } = await load('base/nodes.js');
    const thresholds = [{ value: 0, color: 'green' }];
    const warnings = [{ code: 'staleValues', message: 'the value of wet is stale' }];
    const stale = { time: '2026-01-01T00:00:00Z', state: 'stale' };

    return ['number', 'gauge', 'bar'].flatMap((kind) =>
      [
        [{ devices: 'q' }, { n: 0, $present: { n: { time: null, unfit: 1 } } }],
        [{ devices: 'q' }, { n: 0, $present: { $where: { wet: stale } } }],
        [{ sql: 'q' }, { n: 0 }],
      ].map(([source, row]) => {
        const life = new AbortController();
        const view = panelView(life.signal, { redraw() {}, heading: (_, name) => name });
        const result = { columns: ['n'], rows: [row], warnings };
        const node = document.createElement('div');
        draw(node, () => view.draw({ kind, thresholds, ...source }, result, {}));
        life.abort();
        return node.innerHTML;
      }),
    );
  });

  for (const text of texts) {
    match(text, /Stale values/);
    match(text, /This number depends on|No new value/);
    doesNotMatch(text, /Good/);
  }
});
