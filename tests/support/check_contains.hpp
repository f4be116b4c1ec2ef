#pragma once

/// A failure shows the start of the text.
#define CHECK_CONTAINS(text, part)                                                                                     \
  do {                                                                                                                 \
    const std::string whole = (text);                                                                                  \
    const std::string wanted{part};                                                                                    \
    CAF_CHECK_EQUAL(whole.find(wanted) == std::string::npos ? whole.substr(0, 500) : wanted, wanted);                  \
  } while (false)
