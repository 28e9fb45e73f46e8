/* libstdc++ takes these numbers from the processor, unless guest/preload.c steps in. */
#include <random>

extern "C" unsigned draw_from_random_device() { return std::random_device()(); }
