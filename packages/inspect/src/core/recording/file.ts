/**
 * A recording is stored as one HTML file. The file contains the dashboard's script and styles, and the
 * recorded data as compressed text.
 */
import { gunzipSync, gzipSync } from 'node:zlib';
import { decodeRecording, encodeRecording, newestHistory, newestLogs, type Recording } from './index.ts';

/** The start of every recording file. */
export const RECORDING_HEAD = '<!doctype html><!-- kubelab recording -->';
/**
 * The opening tag of the element that holds the recording. The recording is base64-encoded, so user-supplied
 * text in it cannot close the element.
 */
export const DATA_START = '<script type="application/octet-stream" id="recording">';

/**
 * The maximum size of an unpacked recording. It is limited because a browser has to hold the whole text as
 * one string, in addition to the parsed objects.
 */
export const UNPACKED_CHARACTERS_MAX = 200_000_000;

/**
 * Returns the file's text and the recording in it. The oldest writes and log lines are dropped until the file
 * fits in `bytesMax`.
 */
export function packRecording(
  template: string,
  whole: Recording,
  bytesMax: number,
): { html: string; recording: Recording } {
  const room = bytesMax - Buffer.byteLength(template);
  const at = template.lastIndexOf(DATA_START) + DATA_START.length;
  for (let recording = whole; ;) {
    const text = encodeRecording(recording);
    const data = gzipSync(text).toString('base64');
    const isTooLong = text.length > UNPACKED_CHARACTERS_MAX;
    if (data.length <= room && !isTooLong)
      return { html: template.slice(0, at) + data + template.slice(at), recording };
    const logs = JSON.stringify(recording.logs);
    const logShare = isTooLong ? logs.length / text.length : (gzipSync(logs).length * 4) / 3 / data.length;
    const share = Math.max(0, Math.min(room / data.length, UNPACKED_CHARACTERS_MAX / text.length)) * 0.9;
    const shorter = shortened(recording, share, logShare);
    if (shorter === undefined) {
      const needed = Math.ceil((bytesMax - room + data.length) / 1000);
      throw new Error(
        `the dashboard and the current objects alone need ${needed} kB, which exceeds --max-size`,
      );
    }
    recording = { ...shorter, missing: [...whole.missing, ...whatWent(whole, shorter, bytesMax)] };
  }
}

/**
 * Shrinks the recording by trimming either its history or its logs, whichever is larger. One call removes at
 * most half of that part, so that the result keeps a fair share of both. Returns undefined if nothing is left
 * to remove.
 */
function shortened(recording: Recording, share: number, logShare: number): Recording | undefined {
  const { history, logs, traces } = recording;
  const hasWrites = history.versions.some(({ revision }) => revision > history.first);
  const hasLogs = logs.some(({ text }) => text !== '');
  const kept = Math.max(0.5, share);
  if (hasLogs && (logShare > 0.5 || !hasWrites)) return { ...recording, logs: newestLogs(logs, kept) };
  if (!hasWrites) return undefined;
  const shorter = newestHistory(history, kept);
  const fromMs = shorter.versions.find(({ revision }) => revision > shorter.first)?.timeMs ?? Infinity;
  const steps = traces.steps.filter(({ revision, atMs }) =>
    revision === undefined ? atMs >= fromMs : revision > shorter.first,
  );
  return { ...recording, history: shorter, traces: { ...traces, steps } };
}

function whatWent(whole: Recording, { history, logs }: Recording, bytesMax: number): string[] {
  const why = `to keep the file within ${bytesMax / 1_000_000} MB`;
  const cutCount = logs.filter(({ text }, index) => text !== whole.logs[index]?.text).length;
  return [
    ...(history.first > whole.history.first
      ? [`The revisions before ${history.first} were dropped with their traces, ${why}.`]
      : []),
    ...(cutCount > 0 ? [`The oldest lines of ${cutCount} of the logs were dropped ${why}.`] : []),
  ];
}

/** Extracts and decompresses the JSON text from a recording file. */
export function unpackedText(html: string): string {
  const start = html.lastIndexOf(DATA_START) + DATA_START.length;
  return gunzipSync(Buffer.from(html.slice(start, html.indexOf('<', start)), 'base64')).toString();
}

export function unpackRecording(html: string): Recording {
  return decodeRecording(unpackedText(html));
}
