package runner

import _ "time/tzdata" // the sandbox has no time zone database

// A submission must not learn the token, or it could forge its results. So the token is read while this package is
// initialized, which is before any code of the student's runs: see importPath in package grade.
var _, _ = connect()
