/** Calls `listener` with the arguments of each call of a method, before the method runs. */
export function before(owner: object, name: string, listener: (...args: never[]) => void): void {
  const method = owner[name].bind(owner);
  owner[name] = (...args: never[]) => {
    listener(...args);
    return method(...args);
  };
}

/** Calls `listener` with the result of each call of a method, and then its arguments. */
export function after(owner: object, name: string, listener: (...args: never[]) => void): void {
  const method = owner[name].bind(owner);
  owner[name] = (...args: never[]) => {
    const result = method(...args);
    listener(result as never, ...args);
    return result;
  };
}
