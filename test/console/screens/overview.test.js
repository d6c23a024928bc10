// The first page: what isn't well leads to its place, and a
// device of one's own is ticked off, or told why the hub refuses it.
import { equal, match, ok } from 'node:assert/strict';
import { connect as dial } from 'node:tls';
import { accessible, call, home, node, stranger, test, visit } from '../console.js';
import { eventually, mock, until } from '../mock.js';
import { lagging } from '../states.js';

test('each stop of the data flow leads to its place', async () => {
  const page = await visit('#/overview');
  for (const [stop, to] of [['Devices', '#/devices'], ['Messages', '#/telemetry'], ['Pipelines', '#/pipelines'], ['Results', '#/results']]) {
    ok((await page.locator(`.way li:has(.name:text-is("${stop}")) a`).getAttribute('href'))?.startsWith(to), stop);
  }
});

/** Sends a message as any MQTT client does. @param {string} user @param {string} password @param {string} topic @returns {Promise<number>} what CONNACK says */
function send(user, password, topic) {
  const text = (/** @type {string} */ s) => { const b = Buffer.from(s); return Buffer.concat([Buffer.from([b.length >> 8, b.length & 255]), b]); };
  const packet = (/** @type {number} */ type, /** @type {Buffer} */ body) => {
    const size = [];
    for (let n = body.length; n > 0 || !size.length; n >>= 7) size.push((n & 127) | (n > 127 ? 128 : 0));
    return Buffer.concat([Buffer.from([type, ...size]), body]);
  };
  return new Promise((resolve, reject) => {
    const s = dial({ host: new URL(home).hostname, port: node.ports.mqtts, rejectUnauthorized: false }, () => {
      s.write(packet(0x10, Buffer.concat([text('MQTT'), Buffer.from([4, 0xc2, 0, 60]), text(user.split('/')[1]), text(user), text(password)])));
    });
    s.on('error', reject);
    s.once('data', (/** @type {Buffer} */ answer) => {
      if (answer[3] !== 0) { s.end(); resolve(answer[3]); return; }
      s.write(packet(0x32, Buffer.concat([text(topic), Buffer.from([0, 1]), Buffer.from('{"temperature":21.5}')])));
      s.once('data', () => { s.end(); resolve(0); });
    });
  });
}

test('a device of one’s own is ticked off, from made to counted in a window', async () => {
  const page = await visit('#/overview'), id = `own-${Date.now()}`, steps = page.locator('.connect .steps li');
  await page.getByLabel('Device ID').fill(id);
  await page.keyboard.press('Enter');
  await page.waitForFunction(() => document.querySelector('.connect .steps'));
  await eventually(async () => match(await steps.nth(0).textContent() ?? '', /^done: Device created/));
  equal(new URL(page.url()).hash, `#/overview?connect=${id}`);

  // The key is copied without being shown.
  const { connectionString } = await call('GET', `connection-string?device=${id}`), key = connectionString.split('SharedAccessKey=')[1];
  for (const name of ['Node.js', 'Python']) {
    await page.getByRole('button', { name, exact: true }).click();
    ok(!(await page.content()).includes(key), `${name}: the key is on the page`);
    await page.getByRole('button', { name: /^Copy device/ }).click();
    await eventually(async () => {
      const copied = await page.evaluate(() => navigator.clipboard.readText());
      ok(copied.includes(connectionString), `${name}: the copied program lacks the connection string`);
      match(copied, name === 'Node.js' ? /fromConnectionString/ : /create_from_connection_string/);
    });
  }
  await page.getByRole('button', { name: 'Show key' }).click();
  await page.waitForFunction((k) => document.querySelector('.connect .code')?.textContent?.includes(k), key);

  // Refused first, with the reason; then with what the page gives.
  const host = node.hostnames[0], user = `${host}/${id}/?api-version=2021-04-12`;
  ok(await send(user, `SharedAccessSignature sr=${host}%2Fdevices%2F${id}&sig=AAAA&se=${Math.floor(Date.now() / 1000) + 600}`, '') !== 0);
  await page.waitForFunction(() => /^failed: Connection rejected: .+/.test(document.querySelectorAll('.connect .steps li')[1].textContent ?? ''));
  await page.getByRole('button', { name: 'mosquitto' }).click();
  await page.locator('.connect .bar .go').click();
  const program = await until(async () => { const text = await page.evaluate(() => navigator.clipboard.readText()); return text.includes('mosquitto_pub') && text; }, 'the copied command');
  const [, name, password, topic] = /-u '([^']+)'[^]*-P '([^']+)'[^]*-t '([^']+)'/.exec(program) ?? [];
  equal(name, user);
  match(program, /expires after 24 hours/);
  equal(await send(name, password, topic), 0);
  await page.waitForFunction(() => [...document.querySelectorAll('.connect .steps li')].every((li) => li.className === 'done'), undefined, { timeout: 30_000 });
  match(await steps.nth(3).textContent() ?? '', /Message counted in a window/);
  await call('DELETE', `devices/${id}`);
});

test('devices that lag behind are one step away', async () => {
  const id = `out-of-sync-${process.pid}`;
  await lagging(id);
  try {
    const page = await visit('#/overview');
    await page.getByRole('link', { name: /^Out of sync/ }).click();
    await page.waitForFunction(() => location.hash.startsWith('#/devices?where='));
    const where = new URLSearchParams((await page.evaluate(() => location.hash)).split('?')[1]).get('where');
    const found = await call('POST', 'query', { query: `SELECT deviceId FROM devices WHERE ${where}` });
    ok(found.some((/** @type {any} */ d) => d.deviceId === id), JSON.stringify(found)); // other tests may have left some
  } finally {
    await call('DELETE', `devices/${id}`);
  }
});

const evil = '<img src=x onerror=alert(1)>\u202e';

test('a problem says what is wrong and what to do, and has its details on request', async () => {
  const problem = {
    id: '1', code: 'pipelineSuspended', subject: 'pipeline p1', severity: 'major',
    message: `Topic ${evil} was deleted.`, action: "Run 'gemello pipeline resume p1'.", details: ['No results.'],
  };
  const m = await mock({
    'GET problems': (_, a) => a.json({ problems: [problem], dismissed: [], unchecked: { sinks: 'no answer' } }),
    'POST query': (_, a) => a.json([]),
  });
  try {
    const page = await stranger('#code', { from: m.url });
    const list = page.getByRole('region', { name: 'Problems' }), row = list.getByRole('listitem');
    await row.waitFor();
    match(await row.innerText(), /Major\s+Pipeline p1[^]*Topic <img.*\s+Run gemello pipeline resume p1\.\s+Details$/);
    equal(await row.getByRole('link').getAttribute('href'), '#/pipelines/p1');
    await row.getByText('Details').click();
    await row.getByText('No results.').waitFor();
    await list.getByText('Could not check the sinks: no answer.').waitFor();
    equal(await page.locator('main img').count(), 0);
    await accessible(page);
  } finally {
    await m.close();
  }
});
