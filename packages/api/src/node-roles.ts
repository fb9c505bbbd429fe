/** The key of the label that marks a control plane node, and of the taint that keeps pods off it. */
export const CONTROL_PLANE_ROLE = 'node-role.kubernetes.io/control-plane';
