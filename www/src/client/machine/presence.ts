// Tracks the devices that have a machine open. Each replica holds an ephemeral key, which the cluster deletes when the
// replica's page is gone.
//
// The application's onArrive and onDepart are driven by the log, so that all pages see arrivals and departures in the
// same order. A device arrives with its first entry, and so before its first action. Any page that finds no presence
// key for a device reports the departure in an entry. The report names the arrival that it ends, so duplicate and late
// reports have no effect. A page that catches up passes through past absences, so it asks the room before it reports.

import { newToken, type Arrival, type Log, type Notes } from "./log";

/** The maximum number of departures in one entry. */
const maxDepartures = 6;

export class Presence {
  /** The devices that hold a key, sorted. */
  devices: readonly string[] = Object.freeze([]);
  readonly prefix: string;

  constructor(private log: Log) {
    this.prefix = `${log.prefix}present/`;
  }

  newKey(device: string): string {
    return `${this.prefix}${device}/${newToken()}`;
  }

  /** Recomputes `devices` and returns true, unless `changed` is given and contains no presence key. */
  update(changed?: Iterable<string>): boolean {
    if (changed && this.#devicesOf(changed).length === 0) return false;
    this.devices = Object.freeze(this.#devicesOf(this.log.values.keys()));
    return true;
  }

  /** Returns the arrivals of the devices that have none of the given keys. */
  withoutKey(arrivals: Arrival[], keys: string[]): Arrival[] {
    const present = this.#devicesOf(keys);
    return arrivals.filter(([device]) => !present.includes(device));
  }

  #devicesOf(keys: Iterable<string>): string[] {
    const devices = new Set<string>();
    for (const key of keys) if (key.startsWith(this.prefix)) devices.add(key.slice(this.prefix.length).split("/")[0]!);
    return [...devices].sort();
  }

  /**
   * Returns the notes for an entry that brings `present` up to date, or undefined if no entry is needed. Empty notes
   * are enough to report this device's own arrival.
   */
  notes(self: string, present: Arrival[] = []): Notes | undefined {
    const departed = present.filter(([device]) => device !== self && !this.devices.includes(device));
    if (departed.length > 0) return { departed: departed.slice(0, maxDepartures) };
    return this.devices.includes(self) && !present.some(([device]) => device === self) ? {} : undefined;
  }
}
