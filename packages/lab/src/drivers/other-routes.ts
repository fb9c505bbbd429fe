/**
 * Keeps a lab's host routes from taking over a network that the host already reaches, such as a VPN's
 * 10.0.0.0/8. A high metric is not enough, because the kernel prefers the longer prefix. Pure.
 */

/** The lowest metric of a lab's host routes. It tells them apart from the host's other routes. */
export const ROUTE_METRIC = 10_000;

/**
 * Matches the lines of `ip route` for a prefix of at least 7 bits. Shorter ones stand for a default route,
 * like the two halves that a full-tunnel VPN adds. Both patterns are also valid for `grep -E`.
 */
const TO_NETWORK = '^[0-9a-f.:]+/([7-9]|[0-9]{2,3}) ';
const OF_LAB = ' metric [0-9]{5}';

const ipRoute = (cidr: string) => ['ip', cidr.includes(':') ? '-6' : '-4', 'route'];

/** Returns the command that lists the host's routes that cover all of `cidr`. */
export function coveringRoutesCommand(cidr: string): string[] {
  return [...ipRoute(cidr), 'show', 'to', 'match', cidr];
}

/** Returns the first route in the output of `coveringRoutesCommand` that is not a lab's. */
export function otherRouteIn(listed: string): string | undefined {
  const lines = listed.split('\n');
  return lines.find((line) => new RegExp(TO_NETWORK).test(line) && !new RegExp(OF_LAB).test(line))?.trim();
}

export function hasLabRoute(listed: string): boolean {
  return new RegExp(OF_LAB).test(listed);
}

/**
 * Returns a script for `sh -e` that runs `command` to add the lab's route to `cidr`. If another route covers
 * that range, the script prints that route and removes the lab's.
 */
export function unlessCovered(cidr: string, metric: number, command: string): string {
  return `routes=$(${coveringRoutesCommand(cidr).join(' ')})
if ! echo "$routes" | grep -E '${TO_NETWORK}' | grep -Ev '${OF_LAB}'
then ${command}
elif echo "$routes" | grep -qE ' metric ${metric}( |$)'
then ${ipRoute(cidr).join(' ')} del ${cidr} metric ${metric}
fi`;
}
