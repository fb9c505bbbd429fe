/**
 * The user name of the dashboard, the only client that the lab's control service accepts. The constant is in
 * a separate file because the certificate code is slow to import.
 */
export const DASHBOARD_USER = 'kubelab-dashboard';
