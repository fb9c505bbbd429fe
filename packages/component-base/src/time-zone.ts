/**
 * Returns a function that gives a time zone's offset from UTC at a given time, both in milliseconds. Throws a
 * RangeError if the zone is unknown.
 *
 * This uses `Intl` because some builds of Node.js 26 have no `Temporal`, such as Homebrew's.
 */
export function zoneOffsets(timeZone: string): (timeMs: number) => number {
  // The first `Intl.DateTimeFormat` loads the time zone data, which most clusters never need.
  if (timeZone === 'Etc/UTC' || timeZone === 'UTC' || timeZone === '') return () => 0;

  const format = new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  return (timeMs) => {
    const [, sign, hours = '0', minutes = '0', seconds = '0'] =
      /GMT([+-])(\d+):(\d+)(?::(\d+))?/.exec(format.format(timeMs)) ?? [];
    const sizeMs = (Number(hours) * 3600 + Number(minutes) * 60 + Number(seconds)) * 1000;
    return sign === '-' ? -sizeMs : sizeMs;
  };
}
