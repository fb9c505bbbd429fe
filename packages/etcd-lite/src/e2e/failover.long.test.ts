await import('./failover.e2e.test.ts');
