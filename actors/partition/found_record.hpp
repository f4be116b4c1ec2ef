// Forwarding header: reply_of() is declared with the reader.
#pragma once

#include "actors/storage/reader.hpp"
