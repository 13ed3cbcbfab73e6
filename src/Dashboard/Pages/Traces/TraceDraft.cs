using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Traces;

/// <summary>What the form of a trace shows at first.</summary>
public sealed record TraceDraft(TracedRequest Request, string Key = "", string Value = "");
