// Many tests start the binary with an environment of their own. It would then write its profile
// into the working directory, where it is not counted and can disturb the test.
#include <stdlib.h>

// The priority makes this run before the profiler's constructor.
__attribute__((constructor(101))) static void set_profile_path(void) {
    setenv("LLVM_PROFILE_FILE", PROFILE_PATH, 1);
}
