/**
 * The user's environment variables that a node gets. A pod with `hostPID` and `SYS_PTRACE` can read the
 * environment of every process on its node, so all others are withheld, because they may hold credentials.
 */
import { PROXY_VARIABLES } from '../../core/proxies.ts';

const ALLOWED = new RegExp(
  `^(${[
    'KUBELAB_.*',
    'PATH|HOME|USER|LOGNAME|TMPDIR|TZ',
    'LANG|LANGUAGE|LC_(ALL|COLLATE|CTYPE|MESSAGES|MONETARY|NUMERIC|TIME)|LOCALE_ARCHIVE',
    'TERM|COLORTERM|NO_COLOR|EDITOR|KUBE_EDITOR',
    ...PROXY_VARIABLES,
    'SSL_CERT_(DIR|FILE)',
    // Not all of `NODE_*`, because NODE_AUTH_TOKEN holds a token for npm.
    'NODE_(OPTIONS|DEBUG|V8_COVERAGE|(DISABLE_)?COMPILE_CACHE|EXTRA_CA_CERTS|USE_(ENV_PROXY|SYSTEM_CA))',
    'UV_THREADPOOL_SIZE|MALLOC_.*',
    // A node runs the host's programs, which may need these to start.
    'LD_LIBRARY_PATH|XTABLES_LIBDIR|DOCKER_RAMDISK',
    // libfaketime must give the nodes the same clock as the control plane.
    'LD_PRELOAD|FAKETIME.*',
  ].join('|')})$`,
);

/** Returns the names of this process's variables that must not reach a node. */
export function withheldVariables(): string[] {
  return Object.keys(process.env).filter((name) => !ALLOWED.test(name));
}
