// What Dromedary has in the place of Java classes that are no bean type. Pure functions.
#pragma once

#include "engine/catalog/catalog.hpp"

namespace drom {

// "sql" for org.apache.camel.component.sql.SqlComponent; empty for other classes.
std::string scheme_of_class(std::string_view type);

catalog::Report unknown_bean_type(const Registry& registry, const std::string& type);

// The data format of an item of `dataFormats` or of one of Camel's classes; else null.
const FormatInfo* format_of_type(const Registry& registry, std::string_view type);

}  // namespace drom
