// This script runs after the code of a decoder. It evaluates to a function that calls the decoder as
// LoRaWAN network servers do, or to undefined if the code has no entry point.
/* global decodeUplink, Decoder, Decode, driver */
(() => {
  /** @typedef {{ bytes: number[], fPort: number | null }} Input */

  /** @type {((input: any) => any) | undefined} */
  let decode;
  // @ts-expect-error: the decoder's code declares one of these functions
  if (typeof decodeUplink === 'function') decode = decodeUplink;
  // @ts-expect-error: the form of The Things Network V2
  else if (typeof Decoder === 'function') decode = (i) => ({ data: Decoder(i.bytes, i.fPort) });
  // @ts-expect-error: the form of ChirpStack V3
  else if (typeof Decode === 'function') decode = (i) => ({ data: Decode(i.fPort, i.bytes, {}) });
  else decode = globalThis.module?.exports?.decodeUplink;
  // @ts-expect-error: a bundle in the form of the LoRa Alliance's codec API
  if (!decode && typeof driver === 'object') decode = driver?.decodeUplink?.bind(driver);
  if (typeof decode !== 'function') return undefined;

  const MEMBERS = ['data', 'warnings', 'errors'];

  /** @param {any} e */
  const text = (e) => (typeof e === 'string' ? e : (e?.message ?? JSON.stringify(e)));

  return (/** @type {Input} */ { bytes, fPort }) => {
    const result = decode({
      bytes,
      fPort: fPort ?? undefined,
      recvTime: new Date(),
      variables: {},
    });
    const errors = [result?.errors || []].flat();
    if (errors.length) return { error: errors.map(text).join('; ') || 'it reported an error' };
    // A codec returns no data for a payload without measurements. Other members are a mistake.
    const empty =
      result?.constructor === Object && Object.keys(result).every((key) => MEMBERS.includes(key));
    return { data: result?.data ?? (empty ? [] : null), error: '' };
  };
})();
