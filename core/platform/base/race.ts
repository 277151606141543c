// A `Promise.race` that does not leak.
//
// A reaction cannot be removed from a promise. With `Promise.race`, a promise that stays pending, such as a
// stop signal or a quiet input, therefore keeps every race that it has lost, and that race's result.

interface Race {
  readonly resolve: (value: unknown) => void;
  readonly reject: (error: unknown) => void;
}

/** The undecided races of each pending promise. The promise has one reaction for all of them. */
const racesOf = new WeakMap<Promise<unknown>, Set<Race>>();

/** Settles like the first of the promises that settles. The others keep no reference to the result. */
export function race<T extends readonly unknown[] | []>(
  promises: T,
): Promise<Awaited<T[number]>> {
  const { promise, resolve, reject } = Promise.withResolvers<unknown>();
  const entries = promises.map((each) => subscribe(Promise.resolve(each)));
  const leave = () => entries.forEach((races) => races.delete(entry));
  const entry: Race = {
    resolve(value) {
      leave();
      resolve(value);
    },
    reject(error) {
      leave();
      reject(error);
    },
  };
  for (const races of entries) races.add(entry);
  return promise as Promise<Awaited<T[number]>>;
}

/** A function of its own, so that the reactions do not capture the variables of a race. */
function subscribe(promise: Promise<unknown>): Set<Race> {
  const known = racesOf.get(promise);
  if (known !== undefined) return known;
  const races = new Set<Race>();
  racesOf.set(promise, races);
  promise.then((value) => {
    racesOf.delete(promise);
    for (const each of races) each.resolve(value);
  }, (error) => {
    racesOf.delete(promise);
    for (const each of races) each.reject(error);
  });
  return races;
}
