// The program `troupe`: an application with only the built-in actor types.
#include <troupe/application.hpp>

int main(int argc, char** argv) { return troupe::application{}.run(argc, argv); }
