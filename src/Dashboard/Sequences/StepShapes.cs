namespace WebEtcd.Dashboard.Sequences;

/// <summary>SVG paths around the point 0 0, one for each kind of step, so that steps can be told apart without colours.</summary>
internal static class StepShapes
{
    public static string Of(string kind) => kind switch
    {
        // A star, as for the leader on other pages.
        "leads" => "M0 -9 2.6 -3 9 -2.4 4.1 1.9 5.6 8.3 0 4.9 -5.6 8.3 -4.1 1.9 -9 -2.4 -2.6 -3Z",
        "timeout" => "M-6 -7 H6 L0 0 Z M0 0 L6 7 H-6 Z",
        "campaigns" => "M0 -7.5 L8 6.5 H-8 Z",
        "grants" => "M0 -8 a8 8 0 1 0 .01 0Z M-3.8 .3 -1 3 4 -2.6",
        "refuses" => "M0 -8 a8 8 0 1 0 .01 0Z M-3.2 -3.2 3.2 3.2 M3.2 -3.2 -3.2 3.2",
        "steps-down" => "M0 7.5 L8 -6.5 H-8 Z",
        "gives-up" => "M-6 -6 H6 V6 H-6 Z M-3 -3 3 3 M3 -3 -3 3",
        "transfer" or "commits" => "M0 -8 8 0 0 8 -8 0 Z",
        "follows" or "responds" => "M0 -5.5 a5.5 5.5 0 1 0 .01 0Z",
        "appends" => "M-6 -6 H6 V6 H-6 Z M-3 0 H3 M0 -3 V3",

        // A cylinder, for the store.
        "applies" => "M-6.5 -4.5 a6.5 3 0 0 1 13 0 V4.5 a6.5 3 0 0 1 -13 0 Z M6.5 -4.5 a6.5 3 0 0 1 -13 0",
        "heard" => "M0 -3.5 a3.5 3.5 0 1 0 .01 0Z",
        _ => "M-5 -2.5 H5 V2.5 H-5 Z",
    };
}
