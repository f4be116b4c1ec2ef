#pragma once

/// CAF_CHECK_EQUAL keeps references to its arguments, which dangle for a part of a temporary, such as f().value().
#define CHECK_VALUE(got, expected)                                                                                     \
  do {                                                                                                                 \
    const auto copied_value = (got);                                                                                   \
    CAF_CHECK_EQUAL(copied_value, expected);                                                                           \
  } while (false)
