/**
 * Parses IP addresses in the sample recording, which cannot bundle ipaddr.js. The browser's URL parser does
 * the work.
 */
const isValidFourPartDecimal = (text: string) =>
  /^[\d.]+$/.test(text) && URL.parse(`http://${text}`)?.hostname === text;

function bytesOf(text: string): number[] | undefined {
  if (isValidFourPartDecimal(text)) return text.split('.').map(Number);

  const halves = URL.parse(`http://[${text}]`)?.hostname.split('::');
  if (halves === undefined) return undefined;
  const [head = [], tail = []] = halves.map((half) =>
    half.match(/\w+/g)?.map((group) => parseInt(group, 16)),
  );
  const zeros = Array.from({ length: 8 - head.length - tail.length }, () => 0);
  return [...head, ...zeros, ...tail].flatMap((group) => [group >> 8, group & 0xff]);
}

export default {
  IPv4: { isValidFourPartDecimal },
  isValid: (text: string) => bytesOf(text) !== undefined,
  parse: (text: string) => ({ toByteArray: () => bytesOf(text) }),
};
