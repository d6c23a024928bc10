// The list of imports below the SQL editor.
import { deepEqual } from 'node:assert/strict';
import { accessible, test, visit } from '../console.js';
import { eventually } from '../mock.js';
import { own } from '../own.js';

test('an admin undoes one of two imports', async (t) => {
  const node = await own(t);
  for (const id of ['right', 'wrong']) {
    const readings = [{ deviceId: id, time: '2024-01-02T10:00:00Z', body: { t: 1 } }];
    await eventually(() =>
      node.call('POST', 'history/import', { id, name: `${id}.csv`, readings }),
    );
  }
  const page = await visit('#/sql', {}, node);
  const row = page.getByRole('row', { name: /wrong\.csv/ });
  await row.waitFor();
  await accessible(page);
  await row.getByRole('button', { name: 'Undo' }).click();
  await page.getByRole('button', { name: 'Undo import' }).click();
  await row.waitFor({ state: 'detached' });
  const { imports } = await node.call('GET', 'history/imports');
  deepEqual(
    imports.map((im) => im.id),
    ['right'],
  );
});
