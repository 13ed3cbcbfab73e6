namespace WebEtcd.Node.Api.Rest.Http;

/// <summary>Refuses a conditional header on a write that does not check it. Its sender would believe the write to be guarded.</summary>
internal static class ConditionalHeaders
{
    /// <summary>The condition of a bulk operation.</summary>
    public const string RunParameter = "unchangedSince";

    public static IReadOnlyList<string> All { get; } = ["If-Match", "If-None-Match", "If-Unmodified-Since", "If-Modified-Since", "If-Range"];

    /// <param name="unsupported">The headers that the route does not check.</param>
    /// <param name="parameters">The parameters of the route.</param>
    /// <exception cref="ProblemException">The call is a write with such a header.</exception>
    public static void Refuse(RestCall call, string[] unsupported, string[]? parameters)
    {
        if (!call.IsWrite || Array.Find(unsupported, call.Http.Request.Headers.ContainsKey) is not { } header)
        {
            return;
        }

        string way = parameters?.Contains(RunParameter) == true
            ? $"Add {RunParameter}=REVISION to the URL instead, with the 'revision' of a dry run."
            : "A PUT or DELETE of one key takes If-Match with its ETag, and a transaction takes conditions in 'if'. "
                + $"An import, replacement or restore takes {RunParameter}. Other writes have no condition.";
        throw new ProblemException(400, "bad_tag", $"This request does not support {header}, so nothing was changed. {way}");
    }
}
