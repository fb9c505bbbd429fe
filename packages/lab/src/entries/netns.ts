/** The network namespaces, links and routes of the `netns` driver. */
export { keepForwarding } from '../drivers/netns/forwarding.ts';
export { keepHostRoutes } from '../drivers/netns/host-routes.ts';
export { type NetnsProbe, probeNetns, tryNode } from '../drivers/netns/probe.ts';
export { applyLinks, ifNoLink } from '../drivers/netns/links.ts';
export { networkNames } from '../drivers/netns/network.ts';
export { ALLOWLIST_MARK } from '../drivers/netns/node-spec.ts';
export { coveringRoutesCommand, hasLabRoute, otherRouteIn } from '../drivers/other-routes.ts';
