import type { ReactNode } from 'react'

import './servers.css'

// Facts shows labeled values in one line. It leaves out empty values.
export function Facts({ of }: { of: Record<string, ReactNode> }) {
  return (
    <dl className="facts-line">
      {Object.entries(of).map(([name, value]) => value && <div key={name}><dt>{name}</dt><dd>{value}</dd></div>)}
    </dl>
  )
}
