import { PassThrough, Readable } from 'node:stream';
import { Exec, type KubeConfig, type V1Status } from '@kubernetes/client-node';

/** Collects everything that is written to it as text. */
export class Sink extends PassThrough {
  text = '';
  constructor() {
    super();
    this.on('data', (part: Buffer) => (this.text += part.toString()));
  }
}

export interface ExecRequest {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly command: string[];
  readonly input?: string | undefined;
}

/** Runs a command with the JavaScript client, and returns its output and exit status. */
export async function execWithClient(
  config: KubeConfig,
  { namespace, pod, container, command, input }: ExecRequest,
): Promise<{ readonly stdout: string; readonly stderr: string; readonly status: V1Status }> {
  const [stdout, stderr] = [new Sink(), new Sink()];
  const stdin = input === undefined ? null : Readable.from([input]);
  const status = await new Promise<V1Status>((resolve, reject) => {
    new Exec(config)
      .exec(namespace, pod, container, command, stdout, stderr, stdin, false, resolve)
      .catch(reject);
  });
  return { stdout: stdout.text, stderr: stderr.text, status };
}
