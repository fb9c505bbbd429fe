/**
 * Chooses the mirror or registry that an image is downloaded from. The choice is made once for a whole pull.
 */
import { SilenceError } from '@kubelab/component-base/download';
import { errorMessage, harmless } from '@kubelab/component-base/errors';
import type { RegistryClient } from './registry-client.ts';

export interface Source {
  readonly digest: string;
  /** The endpoint that has resolved the name, followed by those that may have a blob that it lacks. */
  readonly clients: readonly RegistryClient[];
}

/**
 * If a mirror takes longer than this, the other mirrors are asked too, so that their timeouts do not add up.
 */
const HEAD_START_MS = 1000;

/**
 * Asks the endpoints in order, as a runtime does, and throws the error of the last one.
 *
 * The runtime's own pull will wait for the same servers again, so `silenceMs` is shorter than its timeouts. A
 * mirror that is connected but slow may therefore still answer the runtime, and no other source is chosen.
 */
export async function chooseSource(
  clients: readonly RegistryClient[],
  reference: string,
  silenceMs: number,
  onSkip: (message: string) => void,
): Promise<Source> {
  const answers = new Map<RegistryClient, Promise<string>>();
  const ask = (client: RegistryClient) => {
    const answer = answers.get(client) ?? client.resolve(reference, { silenceMs });
    answer.catch(harmless('the loop below reads the error, unless an earlier mirror has answered'));
    answers.set(client, answer);
    return answer;
  };

  const mirrors = clients.slice(0, -1);
  const timer = setTimeout(() => mirrors.forEach((mirror) => void ask(mirror)), HEAD_START_MS);
  try {
    for (const [index, client] of clients.entries()) {
      try {
        return { digest: await ask(client), clients: clients.slice(index) };
      } catch (error) {
        if (!mirrors.includes(client) || (error instanceof SilenceError && error.isConnected)) throw error;
        onSkip(`Skipped the mirror ${withoutLogin(client.endpoint)}: ${describe(error)}`);
      }
    }
    throw new Error('there is no endpoint for the registry');
  } finally {
    clearTimeout(timer);
  }
}

/** Returns an error's message for a pod's events. Some versions of Node.js quote the proxy's URL. */
export function describe(error: unknown): string {
  return withoutLogin(errorMessage(error));
}

function withoutLogin(text: string): string {
  return text.replaceAll(/\/\/\S+@/g, '//');
}
