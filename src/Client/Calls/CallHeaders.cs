using Grpc.Core;

namespace WebEtcd.Client.Calls;

internal static class CallHeaders
{
    /// <param name="needsLeader">True to make a member without a leader refuse the call before it runs, or end the stream.</param>
    public static Metadata Create(string? token, bool needsLeader)
    {
        Metadata headers = [];
        if (!string.IsNullOrEmpty(token))
        {
            headers.Add("token", token);
        }

        if (needsLeader)
        {
            headers.Add("hasleader", "true");
        }

        ClientTelemetry.AddTraceParent(headers);
        return headers;
    }

    /// <summary>Returns a call that sends a note with each attempt, which has headers of its own.</summary>
    public static Func<Endpoint, CallOptions, T> AddNote<T>(Func<Endpoint, CallOptions, T> call, string encodedNote) => (endpoint, options) =>
    {
        options.Headers!.Add("etcd-note", encodedNote);
        return call(endpoint, options);
    };
}
