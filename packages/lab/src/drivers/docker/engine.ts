import { existsSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import { CommandError, run } from '../../run.ts';

/** An engine that does not respond within this time is considered hung. */
const ANSWER_MS = 60_000;
/** How long to keep trying while the engine's socket exists but accepts no connection. */
const BUSY_MS = 5000;
const BUSY_RETRY_MS = 250;
/**
 * Captures the socket from the Docker CLI's messages about a failed connection. The CLI words a full backlog
 * and a dead engine alike.
 */
const NOT_CONNECTED =
  /connect to the Docker (?:daemon|API) at unix:\/\/(.+?)(?:\. Is|;|: dial)|dial unix (.+?): connect: resource temporarily/i;

/** How Docker and podman report a missing container, image or network. */
export const NO_SUCH_OBJECT =
  /no such (container|image|network|object)|network (\S+ )?not found|image not known/i;
/** How `rm` fails if a container that was started with `--rm` has just exited. */
export const BEING_REMOVED = /removal of container \S+ is already in progress|no such container/i;
/** How `exec` and `kill` fail if the container has stopped, is stopping, or can no longer start processes. */
export const NOT_RUNNING =
  /is (not running|paused|restarting)|no such (container|exec)|improper|stopped (state|container)|OCI runtime|^exit (126|128|137|143)$/i;

/** An engine error, with a one-sentence message and a hint. */
export class EngineError extends Error {
  /** True if the engine did not respond at all, in which case retrying is pointless. */
  readonly hasNoAnswer: boolean;
  constructor(message: string, hasNoAnswer: boolean, cause: unknown) {
    super(message, { cause });
    this.name = 'EngineError';
    this.hasNoAnswer = hasNoAnswer;
  }
}

/** Runs the `docker` CLI and returns its stdout as text. Throws `EngineError` on failure. */
export async function docker(...words: readonly string[]): Promise<string> {
  for (const endMs = performance.now() + BUSY_MS; ; await delay(BUSY_RETRY_MS)) {
    try {
      return await run(['docker', ...words], undefined, ANSWER_MS);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      const socket = NOT_CONNECTED.exec(error.stderr)?.slice(1).join('');
      if (socket === undefined || !existsSync(socket) || performance.now() > endMs)
        throw explain(words, error);
    }
  }
}

/**
 * Like `docker`, but returns undefined if the engine rejects the command. Say in a comment why that is safe.
 */
export async function tryDocker(...words: readonly string[]): Promise<string | undefined> {
  try {
    return await docker(...words);
  } catch (error) {
    if (error instanceof EngineError && !error.hasNoAnswer) return undefined;
    throw error;
  }
}

/**
 * Returns one line in the given format for each container that still exists. A container that was just listed
 * may already be gone, because of `docker compose run --rm` or because `up` has replaced it.
 */
export async function inspectContainers(ids: readonly string[], format: string): Promise<string[]> {
  if (ids.length === 0) return [];
  try {
    return (await docker('inspect', '--type', 'container', '--format', format, ...ids)).trim().split('\n');
  } catch (error) {
    const isGone = (id: string) =>
      new RegExp(`no such (container|object):? "?${id}`, 'i').test(String(error));
    const left = ids.filter((id) => !isGone(id));
    if (left.length === ids.length) throw error;
    return inspectContainers(left, format);
  }
}

const AGAIN = 'then run the command again';

/** Common engine errors, each with a message that tells the user what to do. */
const KNOWN: readonly (readonly [pattern: RegExp, sentence: string, hasNoAnswer?: boolean])[] = [
  [
    /permission denied.*(docker\.sock|daemon socket|docker API)/s,
    `this user does not have permission to use the Docker engine: join the group "docker" or become root, ${AGAIN}`,
    true,
  ],
  [
    /connect: resource temporarily unavailable/,
    `the Docker engine is too busy to accept a connection: wait a moment, ${AGAIN}`,
    true,
  ],
  [
    /cannot connect to the docker daemon|failed to connect to the docker api|error during connect|connection refused/i,
    `cannot connect to the Docker engine: start it ("systemctl start docker", or Docker Desktop), ${AGAIN}`,
    true,
  ],
  [
    /non-overlapping IPv4 address pool|pool overlaps|address pools have been fully subnetted/i,
    `the Docker engine has no network addresses left: run "docker network prune" to remove unused networks, ${AGAIN}`,
  ],
  [
    /error while removing network.*has active endpoints/,
    `the lab's network is still in use: disconnect your own containers from it, or restart Docker if there are none, ${AGAIN}`,
  ],
  [
    /cannot expose privileged port/,
    'a rootless engine cannot publish ports below 1024: choose a higher port, ' +
      `or run "sudo sysctl -w net.ipv4.ip_unprivileged_port_start=80", ${AGAIN}`,
  ],
  [/no space left on device/, `Docker's disk is full: check "docker system df" and free up space, ${AGAIN}`],
];

const PORT_IN_USE = [
  /Bind for \S+?:(\d+) failed/,
  /listen (?:tcp|udp)4? \S+?:(\d+): bind/,
  // In this message, Docker 28 follows the host port with the container's address and port. Docker 29 follows
  // it with only the protocol.
  /failed to bind host port (?:for )?(?:[\d.]+|\[\S*?\]):(\d+)\S* address already in use/,
];

export function explain(words: readonly string[], error: CommandError): EngineError {
  if (error.isTimeout) {
    const sentence = `the Docker engine did not respond to "docker ${words[0]}" within ${ANSWER_MS / 1000} s: restart it, ${AGAIN}`;
    return new EngineError(sentence, true, error);
  }
  const known = KNOWN.find(([pattern]) => pattern.test(error.stderr));
  if (known !== undefined) return new EngineError(known[1], known[2] === true, error);
  const port = PORT_IN_USE.map((pattern) => pattern.exec(error.stderr)?.[1]).find(Boolean);
  if (port !== undefined) {
    const sentence = `port ${port} on 127.0.0.1 is in use: free the port, ${AGAIN}`;
    return new EngineError(sentence, false, error);
  }
  const said = error.stderr.replace(/^(docker: )?Error response from daemon: /gm, '').trim();
  return new EngineError(`docker ${words[0]}: ${said || `exit ${error.code}`}`, false, error);
}
