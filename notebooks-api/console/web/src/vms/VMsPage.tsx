export default function VMsPage() {
  return <h1 className="headline">VMs</h1>
}
