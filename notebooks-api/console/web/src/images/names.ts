import type { Image } from './queries'

// nameOf returns the name of an image within its project: with its first tag, or else with its digest.
export const nameOf = ({ repository, tags: [tag], digest }: Image) => (tag ? `${repository}:${tag}` : `${repository}@${digest}`)

// shortenDigest cuts the digest at the end of a name to 12 digits.
export const shortenDigest = (name: string) => name.replace(/(@\w+:\w{12})\w+$/, '$1…')
