/** The network namespaces, links and routes of the `netns` driver. */
export { probeNetns } from '../drivers/netns/driver.ts';
export { HostRoutes } from '../drivers/netns/host-routes.ts';
export { checkKernel } from '../drivers/netns/kernel.ts';
export { applyLinks } from '../drivers/netns/links.ts';
export { networkNames } from '../drivers/netns/network.ts';
export { ALLOWLIST_MARK } from '../drivers/netns/node-spec.ts';
