import type { components } from './schema'

// Problem is an API error. Its detail explains how to fix the error, and errors lists the invalid parts of the request.
export class Problem extends Error {
  constructor(
    title: string,
    readonly status: number,
    readonly detail: string,
    readonly errors: components['schemas']['Problem']['errors'] = [],
    readonly code = '',
  ) {
    super(title)
  }
}
