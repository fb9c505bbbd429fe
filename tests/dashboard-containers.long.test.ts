await import('./dashboard.e2e.test.ts');
