// Forwards to the header's present location.
#pragma once

#include "actors/supervision/supervision_log.hpp"
