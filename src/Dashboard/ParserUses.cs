using System.Diagnostics.CodeAnalysis;

// These types use a parser that is banned for stored values on other text, whose length is limited.
[assembly: SuppressMessage("ApiDesign", "RS0030", Scope = "type", Target = "~T:WebEtcd.Dashboard.Pages.Changes.ChangeSearch", Justification = "A filter")]
