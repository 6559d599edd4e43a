// With the code of the precompiled header, the templates that test builds optimise (DromOptimised.cmake).
template class std::basic_string<char>;
template class std::basic_string_view<char>;
template class std::vector<int>;
template class std::vector<size_t>;
template class std::set<std::string>;
template class std::map<std::string, std::string, std::less<>>;
template std::strong_ordering std::operator<=>(const std::string&, const std::string&) noexcept;
template bool std::operator==(const std::string&, const char*);
