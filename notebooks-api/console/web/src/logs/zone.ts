// A zone is 'UTC', or empty for the browser's time zone.
export type Zone = 'UTC' | ''

export const localZoneName = () => Intl.DateTimeFormat().resolvedOptions().timeZone

// wallClock returns a time as a clock in a zone shows it, in the form 2030-01-31T14:00:00.000. An invalid time is empty.
export function wallClock(milliseconds: number, zone: Zone): string {
  const at = new Date(milliseconds)
  if (Number.isNaN(at.getTime())) return ''
  if (zone === 'UTC') return at.toISOString().slice(0, -1)
  // The method getTimezoneOffset would round the offsets of early years, which a field has while the user types a year.
  const shifted = new Date(0)
  shifted.setUTCFullYear(at.getFullYear(), at.getMonth(), at.getDate())
  shifted.setUTCHours(at.getHours(), at.getMinutes(), at.getSeconds(), at.getMilliseconds())
  return shifted.toISOString().slice(0, -1)
}

// parseWallClock is the inverse of wallClock.
export function parseWallClock(clock: string, zone: Zone): number {
  return Date.parse(zone === 'UTC' ? `${clock}Z` : clock)
}
