import { parseApiPath } from '@kubelab/inspect/api-path';
import { answerFrom, decodeRecording, refusal, Replay } from '@kubelab/inspect/recording';
import type { Source } from './source.ts';

/**
 * Creates a source that reads the recording embedded in the HTML file. `packed` is the recording, gzipped and
 * base64-encoded.
 */
export async function fileSource(packed: string): Promise<Required<Source>> {
  const binary = atob(packed);
  const bytes = new Uint8Array(binary.length).map((_, index) => binary.charCodeAt(index));
  const text = await new Response(
    new Blob([bytes]).stream().pipeThrough(new DecompressionStream('gzip')),
  ).text();
  const replay = new Replay(decodeRecording(text));
  return {
    isReadOnly: true,
    replay,
    async ask(path, { method = 'GET', accept }) {
      const { code, body } =
        method === 'GET' ? answerFrom(replay, path, accept) : refusal(405, 'A recording cannot be changed.');
      return { code, text: JSON.stringify(body) };
    },
    // In a recording, a log stream delivers all its lines at once, and a watch delivers no events. Both
    // streams then stay open, because the UI reopens a stream that ends.
    open(_, url, { onData }) {
      const [path = '', search] = url.split('?');
      const { namespace, name, subresource } = parseApiPath(path) ?? {};
      const wanted = `${namespace}/${name}/${new URLSearchParams(search).get('container')}`;
      const log =
        subresource === 'log' ? replay.recording.logs.find((each) => each.name === wanted) : undefined;
      const timer = log && setTimeout(() => onData(log.text));
      return { input: () => undefined, size: () => undefined, end: () => clearTimeout(timer) };
    },
  };
}
