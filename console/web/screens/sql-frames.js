// Reads a long file that the node sends in frames. Between the parts of the file, the node reports
// its progress, and at the end its warnings or an error. Package api/export describes the format.
//
//   const response = await request('POST', 'sql', { body, headers: FRAMES, signal });
//   const { warnings } = await saveFrames(response, 'query.csv', (done, received) => …);

import { Failure } from '../base/api.js';
import { save } from './shared-download.js';

/** @typedef {import('../api').ExportStatus} Status */

/** The request headers that ask for frames. */
export const FRAMES = { accept: 'application/vnd.gemello.export' };

/** A frame begins with one byte for its kind and four bytes for the length of its content. */
const HEADER = 5;
const DATA = 'd'.charCodeAt(0);
/** A download is collected in blobs of this size, because a browser can move blobs to disk. */
const BLOB_BYTES = 8 << 20;

/**
 * Passes the bytes of the file to `data`, and returns the last status. It throws a Failure unless
 * the node has confirmed that the file is complete.
 * @param {Response} response
 * @param {{ data: (bytes: Uint8Array<ArrayBuffer>) => void, progress?: (done: number) => void }} o
 * @returns {Promise<Status>}
 */
export async function readFrames(response, { data, progress }) {
  const reader = response.body?.getReader();
  let chunk = new Uint8Array();

  /** @param {number} length @param {(bytes: Uint8Array<ArrayBuffer>) => void} take */
  async function read(length, take) {
    for (let left = length; left > 0;) {
      if (!chunk.length) {
        const next = await reader?.read().catch(() => null);
        if (!next?.value)
          throw new Failure(0, {
            code: 'Incomplete',
            message: 'The connection to the node ended before the result was complete.',
          });
        chunk = next.value;
      }
      const part = chunk.subarray(0, left);
      chunk = chunk.subarray(part.length);
      left -= part.length;
      take(part);
    }
  }
  /** @param {number} length */
  async function whole(length) {
    const all = new Uint8Array(length);
    let at = 0;
    await read(length, (part) => {
      all.set(part, at);
      at += part.length;
    });
    return all;
  }

  try {
    for (;;) {
      const header = new DataView((await whole(HEADER)).buffer);
      if (header.getUint8(0) === DATA) {
        await read(header.getUint32(1), data);
        continue;
      }
      /** @type {Status} */
      const status = JSON.parse(new TextDecoder().decode(await whole(header.getUint32(1))));
      if (status.error) throw new Failure(500, { code: status.errorCode, message: status.error });
      if (status.complete) return status;
      progress?.(status.done);
    }
  } finally {
    reader?.cancel().catch(() => {}); // the stream has already failed
  }
}

/**
 * Saves the file of a response, and returns the last status. An incomplete file is not saved.
 * @param {Response} response
 * @param {string} name
 * @param {(done: number, received: number) => void} [progress] the share from 0 to 1, and the bytes
 */
export async function saveFrames(response, name, progress) {
  /** @type {Blob[]} */
  const blobs = [];
  /** @type {Uint8Array<ArrayBuffer>[]} */
  const parts = [];
  let done = 0,
    received = 0;
  const status = await readFrames(response, {
    data(bytes) {
      parts.push(bytes);
      received += bytes.length;
      if (received > (blobs.length + 1) * BLOB_BYTES) blobs.push(new Blob(parts.splice(0)));
      progress?.(done, received);
    },
    progress: (share) => progress?.((done = share), received),
  });
  save(new Blob([...blobs, ...parts]), name);
  return status;
}
