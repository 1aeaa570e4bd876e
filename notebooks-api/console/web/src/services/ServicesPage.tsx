export default function ServicesPage() {
  return <h1 className="headline">Services</h1>
}
