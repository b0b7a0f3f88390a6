/** Looks up an untrusted key in a plain object, ignoring inherited properties such as "constructor". */
export function ownValue<V>(record: Readonly<Record<string, V>> | undefined, key: string): V | undefined {
  return record && Object.hasOwn(record, key) ? record[key] : undefined;
}
