package demo

import "strconv"

// prime is the modulus of draw. Its square fits in 64 bits.
const prime = 1<<31 - 1

// draw returns a pseudo-random number below n that depends only on the flight index i and the salt.
func draw(i, salt, n int64) int64 {
	x := (i + salt) * 48271 % prime
	return x * x % prime / 7 % n
}

// The names in generated flights. They must match app/flights.py.
var (
	carriers     = []string{"AA", "B6", "DL", "EV", "MQ", "UA", "US", "WN"}
	origins      = []string{"EWR", "JFK", "LGA"}
	destinations = []string{"ATL", "BOS", "CLT", "DCA", "DEN", "FLL", "IAH", "LAX", "MCO", "MIA", "ORD", "SFO"}
)

// Generate returns generated flights for one year. It uses only integer arithmetic, so app/flights.py generates the
// same flights.
func Generate(count int) []Flight {
	all := make([]Flight, count)
	for i := range all {
		at := func(salt, n int64) int64 { return draw(int64(i), salt, n) }
		to := at(7, int64(len(destinations)))
		f := Flight{
			year: 2013, month: int(1 + at(1, 12)), day: int(1 + at(2, 28)), hour: int(5 + at(3, 18)),
			carrier: carriers[at(4, int64(len(carriers)))], tailnum: "N" + strconv.FormatInt(100+at(5, 900), 10),
			origin: origins[at(6, int64(len(origins)))], dest: destinations[to],
			distance: new(200 + 190*to),
		}
		if at(8, 40) > 0 { // The other flights are cancelled.
			late := at(9, 90) - 20
			f.depTime, f.depDelay = new(int64(f.hour)*100), new(late)
			f.arrDelay, f.airTime = new(late+at(10, 30)-15), new(30+25*to+at(11, 20))
		}
		all[i] = f
	}
	return all
}
