import { equal, match, ok } from 'node:assert/strict';
import { createServer } from 'node:http';
import { createServer as createTcpServer } from 'node:net';
import { createInterface } from 'node:readline';
import { accessible, call, test, visit } from '../console.js';
import { until } from '../mock.js';

const click = (page, name) => page.getByRole('button', { name, exact: true }).click();

test('the form of a Kafka sink shows the settings that apply', async (t) => {
  await call('PUT', 'topics/copied', {});
  t.after(async () => {
    await call('DELETE', 'sinks/copy');
    await call('DELETE', 'topics/copied');
  });
  const page = await visit('#/sinks?do=create&kind=kafka');
  await page.getByLabel('Name', { exact: true }).fill('copy');
  await page.getByLabel('Topic', { exact: true }).fill('temperature');
  await page.getByLabel('SASL mechanism').selectOption('PLAIN');
  await page.getByLabel('Password or secret').fill('unused');
  await page.getByLabel('Connect with TLS').check();
  await page.getByLabel('CA certificates').waitFor();
  await accessible(page);

  // The hub's own log has no connection settings, so the form must not send the hidden values.
  await page.getByLabel('Brokers').fill('local');
  await page.getByLabel('Destination topic').fill('copied');
  await click(page, 'Create');
  await click(page, 'Edit: copy');
  await page.getByLabel('Format').selectOption('connect-json');
  await click(page, 'Save');
  const format = async () => (await call('GET', 'sinks/copy')).definition.format;
  await until(async () => (await format()) === 'connect-json', 'the new format');
});

test('a sink is created, edited, paused and deleted, and its secrets are never shown', async (t) => {
  const posts = [];
  let status = 200;
  const server = createServer((request, response) => {
    posts.push(`${request.method} ${request.url} ${request.headers.authorization}`);
    request.resume();
    response.writeHead(status).end();
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());

  const page = await visit('#/results/temperature');
  await page.getByRole('link', { name: 'New sink' }).click();
  await page.getByLabel('Name', { exact: true }).fill('pager');
  await page.getByLabel('Kind').selectOption('files');
  await page.getByLabel('Folder').fill('../outside');
  await click(page, 'Create');
  match(await page.textContent('main .problem'), /archive\.dir/);
  await page.getByLabel('Kind').selectOption('webhook');
  await page.getByLabel('URL').fill(`http://127.0.0.1:${server.address().port}/hidden-path`);
  await page.getByLabel('Authorization header').fill('Bearer hidden-token');
  await accessible(page);
  await click(page, 'Create');
  match(await page.textContent('dialog.once code'), /^whsec_/);
  await click(page, 'Close');
  const delivery = 'POST /hidden-path Bearer hidden-token';
  await until(() => posts.includes(delivery), 'a post');

  // An edit keeps the secrets that the form does not have.
  await click(page, 'Edit: pager');
  await page.getByLabel('Template').fill('{"text":"hot"}');
  ok(
    !(await page.$$eval('input', (all) => all.map((i) => i.value + i.placeholder).join())).includes(
      'hidden-',
    ),
  );
  ok(!(await page.content()).includes('hidden-'));
  await click(page, 'Save');
  await page.getByLabel('Sink settings').waitFor({ state: 'detached' });
  equal((await call('GET', 'sinks/pager')).definition.template, '{"text":"hot"}');
  [status, posts.length] = [503, 0];
  const row = page.locator('tr', { hasText: 'pager' });
  await until(() => posts.length > 0, 'a post that fails');
  // The port and the counters in the row can also contain 503.
  await row.locator('div.late', { hasText: '503' }).waitFor();
  equal(posts.at(-1), delivery);

  await click(page, 'Pause: pager');
  await row.getByText('Paused', { exact: true }).waitFor();
  await click(page, 'Resume: pager');
  await click(page, 'Retry: pager');
  await row.getByText('0 rejected again').waitFor();
  await click(page, 'Delete: pager');
  await page.fill('dialog input', 'pager');
  await page.keyboard.press('Enter');
  await row.waitFor({ state: 'detached' });
  ok(!(await call('GET', 'sinks')).sinks.some((s) => s.name === 'pager'));
});

test('an e-mail sink is created, tested and edited, and its deletion names its rules', async (t) => {
  const subjects = [];
  const server = createTcpServer((socket) => {
    let inMessage = false;
    socket.write('220 ready\r\n');
    createInterface({ input: socket })
      .on('error', () => {}) // the node may close the connection at any time
      .on('line', (line) => {
        if (line.startsWith('Subject: ')) subjects.push(line);
        if (inMessage && line !== '.') return;
        inMessage = line === 'DATA';
        socket.write(inMessage ? '354 go on\r\n' : '250 queued\r\n');
      });
  });
  await new Promise((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());

  const page = await visit('#/sinks?do=create&kind=email');
  await page.getByLabel('Name', { exact: true }).fill('ops');
  equal(await page.getByLabel('Topic', { exact: true }).count(), 0);
  await page.getByLabel('Recipients').fill('ops@example.com, night@example.com');
  await page.getByLabel('Mail server').fill(`smtp://127.0.0.1:${server.address().port}`);
  await accessible(page);
  await click(page, 'Create');
  await click(page, 'Test: ops');
  await page.getByText('250 queued').waitFor();
  match(subjects.join(), /\[test\]/);

  await click(page, 'Edit: ops');
  await page.getByLabel('Sender').fill('hub@example.com');
  await click(page, 'Save');
  await page.getByLabel('Sink settings').waitFor({ state: 'detached' });
  const { definition } = await call('GET', 'sinks/ops');
  equal(`${definition.sender} ${definition.email.length}`, 'hub@example.com 2');

  await call('PUT', 'alarm-rules/mailed', { when: 'temperature > 1000', notify: ['ops'] });
  t.after(() => call('DELETE', 'alarm-rules/mailed'));
  await click(page, 'Delete: ops');
  match(await page.textContent('dialog[open]'), /alarm rule mailed uses the sink ops/);
  await page.fill('dialog input', 'ops');
  await page.keyboard.press('Enter');
  await page.locator('tr', { hasText: 'night@example.com' }).waitFor({ state: 'detached' });
});
