using System.Diagnostics.CodeAnalysis;

// These types use a parser that is banned for stored values on other text, whose length is limited.
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Logic.Search.TextReplacer", Justification = "A replacement")]
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Logic.Search.LinearRegex", Justification = "An expression")]
