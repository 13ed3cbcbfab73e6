using WebEtcd.Shared.Observation;

namespace WebEtcd.Dashboard.Pages.Traces;

/// <summary>What the form of a trace shows at first.</summary>
public sealed record TraceDraft(TracedRequest Request, string Key = "", string Value = "")
{
    /// <summary>Shows the steps that the response did not wait for, because the lesson is about them.</summary>
    public bool ShowsAllSteps { get; init; }
}
