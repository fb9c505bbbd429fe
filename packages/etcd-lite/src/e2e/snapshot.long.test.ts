await import('./snapshot.e2e.test.ts');
