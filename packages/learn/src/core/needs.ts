/** Finds what a lesson's scripts and commands need of a machine. It reads their words and runs nothing, so it can miss some. Pure. */

export interface Needs {
  /** What no lab has, one sentence each. */
  readonly impossible: readonly string[];
  /** Programs that the lesson calls and does not install. */
  readonly programs: readonly string[];
  readonly images: readonly string[];
}

/** Matches these programs where a command begins. */
function called(names: string): RegExp {
  return new RegExp(
    `(?:^|[;&|({]|\\b(?:sudo|then|do|if|until|while|ssh \\S+) )[ \\t"'!]{0,20}(${names})(?=[ \\t;|)]|$)`,
    'gm',
  );
}

const IMPOSSIBLE: readonly (readonly [RegExp, string])[] = [
  [called('systemctl|journalctl|service(?= \\S+ (?:re)?start)'), 'systemd: the nodes of a lab have none'],
  [called('kubeadm'), 'kubeadm: a lab is not made by it'],
  [
    /\/etc\/kubernetes\/(pki|manifests\/(kube-|etcd)|\S{1,20}\.conf)|\/var\/lib\/(etcd|kubelet\/(config|kubeadm))/g,
    "kubeadm's files in /etc/kubernetes and /var/lib: the control plane runs beside the nodes",
  ],
  [
    called('modprobe|swapoff|sysctl(?= -w| --system)|mount(?= [-/])|apparmor_parser'),
    "changes to the kernel and to mounts: these are your machine's",
  ],
  [
    /\{\{TRAFFIC_|\/etc\/killercoda\/host/g,
    'Killercoda\'s links to ports: "kubelab open svc/NAME" opens a Service',
  ],
];

const PROGRAMS = called(
  'apt|apt-get|crictl|curl|docker|etcdctl|etcdutl|git|go|helm|jq|kustomize|make|nano|openssl|pip3?|podman|python3?|scp|unzip|vim?|wget|yq',
);
const IMAGE = /(?:\bimage"?:[ \t]*|--image[= ])["']?([a-z0-9][\w./:@-]{0,200})(?=["'\s,}]|$)/g;

/** `code` is all that may be run or applied, and `prose` the lesson's Markdown. */
export function needsOf(code: string, prose: string): Needs {
  const commands = code.replaceAll(/^[ \t]*#.*$/gm, '');
  const found = (pattern: RegExp, text: string) => [
    ...new Set(Array.from(text.matchAll(pattern), ([all, name]) => name ?? all)),
  ];
  const installs = commands
    .split(/[\n;&|]/)
    .filter((command) => /\binstall\b|\b(curl|wget)\b.*https:/.test(command));
  const links = prose.includes('{{TRAFFIC_') ? '{{TRAFFIC_' : '';
  return {
    impossible: IMPOSSIBLE.flatMap(([pattern, what]) =>
      found(pattern, `${commands}\n${links}`).length > 0 ? [what] : [],
    ),
    programs: found(PROGRAMS, commands).filter(
      (name) => /^(apt|curl|wget|helm|pip|go)/.test(name) || !installs.some((line) => line.includes(name)),
    ),
    images: found(IMAGE, commands),
  };
}
