/**
 * Finds the requirements of a lesson's scripts and commands. It only searches their text, so it can miss
 * some. Pure.
 */

export interface Needs {
  /** Requirements that no lab can meet, one sentence each. */
  readonly impossible: readonly string[];
  /** Requirements that a lab can meet only if it uses systemd and runs its control plane as static pods. */
  readonly systemd: readonly string[];
  /** Programs that the lesson calls and does not install. */
  readonly programs: readonly string[];
  readonly images: readonly string[];
  /** The hosts that the lesson downloads from. */
  readonly hosts: readonly string[];
  /** Relative paths, such as `assets/web.yaml`, that assume the scripts run in the lesson's own folder. */
  readonly assets: readonly string[];
}

/** Returns a regular expression that matches any of these programs at the start of a shell command. */
function called(names: string): RegExp {
  return new RegExp(
    `(?:^|[;&|({]|\\b(?:sudo|then|do|if|until|while|ssh \\S+) )[ \\t"'!]{0,20}(${names})(?=[ \\t;|)]|$)`,
    'gm',
  );
}

export const ADDON_PODS = 'the Deployment coredns or the DaemonSet kube-proxy';

const SYSTEMD: readonly (readonly [RegExp, string])[] = [
  [called('systemctl|journalctl|service(?= \\S+ (?:re)?start)'), 'systemd'],
  [called('crictl'), "crictl's view of the control plane"],
  [/\b(?:deploy(?:ments?)?|ds|daemonsets?)(?:\.apps)?[ /](?:coredns|kube-proxy)\b/g, ADDON_PODS],
  [called('etcdctl|etcdutl'), "etcd's tools"],
  [/\b(etcd|kube-(apiserver|scheduler|controller-manager))-controlplane\b/g, "kubeadm's static pods"],
  [
    /\/etc\/kubernetes\/(pki|manifests\/(kube-|etcd)|\S{1,20}\.conf)|\/var\/lib\/(etcd|kubelet\/(config|kubeadm|pki))/g,
    "kubeadm's files in /etc/kubernetes and /var/lib",
  ],
];

const IMPOSSIBLE: readonly (readonly [RegExp, string])[] = [
  [called('kubeadm'), 'kubeadm: a lab is not created with it'],
  [
    called('modprobe|swapoff|sysctl(?= -w| --system)|mount(?= [-/])|apparmor_parser'),
    "changes to the kernel and to mounts: the nodes share your machine's kernel",
  ],
  [
    /\{\{TRAFFIC_|\/etc\/killercoda\/host/g,
    'Killercoda\'s links to ports: "kubelab open svc/NAME" opens a Service',
  ],
  [/\b172\.30\.[12]\.2\b/g, "Killercoda's node addresses: a lab uses different ones"],
];

const PROGRAMS = called(
  'apt|apt-get|column|crictl|curl|dig|docker|envsubst|etcdctl|etcdutl|git|go|helm|jq|kustomize|' +
    'make|nano|openssl|pip3?|podman|python3?|scp|tree|unzip|uuidgen|vim?|wget|yq',
);
/**
 * An image name can appear in a manifest, after `--image`, in `kubectl set image`, or in a variable such as
 * IMAGE.
 */
const BEFORE_IMAGE = [
  /\bimage"?:[ \t]*/,
  /--image[= ]/,
  /\bset image [^=\n]{1,200}(?<! --[\w-]{1,30})=/,
  /^[ \t]*(?:export )?(?:\w{1,30}_)?(?:IMAGE|IMG)(?:_\w{1,30})?=/,
].map(({ source }) => source);
const IMAGE_NAME = /["']?([a-z0-9][\w./:@-]{0,200})(?=["'\s,}]|$)/;
const IMAGE = new RegExp(`(?:${BEFORE_IMAGE.join('|')})${IMAGE_NAME.source}`, 'gm');
const BEFORE_URL = /(?:(?:curl|wget|git clone|repo add)\b[^\n|;]{0,200}?|-[fk] ['"]?)/;
/**
 * Matches a public URL with a path. A URL without a path usually points to a server that the lesson has set
 * up itself.
 */
const PUBLIC_URL = /https:\/\/([\w.-]{1,100}\.(?!(?:local|localhost|internal|svc)\b)[a-z]{2,10})\/\w/;
const DOWNLOAD = new RegExp(BEFORE_URL.source + PUBLIC_URL.source, 'g');
const ASSET = /(?<=[ =])(?:\.\/)?(assets\/[\w./-]{1,200})/g;
const PACKAGES: readonly (readonly [RegExp, string])[] = [
  [
    called('apt(?:-get)?(?=(?: -\\S+){0,5} (?:install|update))'),
    'packages from apt, which require network access and the docker driver',
  ],
  [called('pip3?(?= install)'), 'packages from pip, which require network access'],
];

/**
 * Finds a lesson's requirements. `code` is everything that may be run or applied, and `prose` is the lesson's
 * Markdown.
 */
export function needsOf(code: string, prose: string): Needs {
  const commands = code.replaceAll(/^[ \t]*#.*$/gm, '').replaceAll('\\\n', ' ');
  const found = (pattern: RegExp, text: string) => [
    ...new Set(Array.from(text.matchAll(pattern), ([all, name]) => name ?? all)),
  ];
  const installs = commands
    .split(/[\n;&|]/)
    .filter((command) => /\binstall\b|\b(curl|wget)\b.*https:/.test(command));
  const links = prose.includes('{{TRAFFIC_') ? '{{TRAFFIC_' : '';
  const matching = (table: typeof IMPOSSIBLE) =>
    table.flatMap(([pattern, what]) => (found(pattern, `${commands}\n${links}`).length > 0 ? [what] : []));
  return {
    impossible: matching([...IMPOSSIBLE, ...PACKAGES]),
    systemd: matching(SYSTEMD),
    programs: found(PROGRAMS, commands).filter(
      (name) => /^(apt|curl|wget|helm|pip|go)/.test(name) || !installs.some((line) => line.includes(name)),
    ),
    images: found(IMAGE, commands),
    hosts: found(DOWNLOAD, commands),
    assets: found(ASSET, commands),
  };
}
