using WebEtcd.Node.Options;
using WebEtcd.Node.Standby;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Standby;

/// <summary>Options for a source whose calls have enough time on a busy machine.</summary>
internal static class PatientOptions
{
    public static FollowOptions For(params Uri[] endpoints) => new() { Endpoints = endpoints, ConnectTimeout = Patience.Long };

    /// <summary>A source for a copy whose memory takes revisions of any size.</summary>
    public static EtcdSource OpenSource(this FollowOptions options) => new(options) { MaxRevisionBytes = static () => long.MaxValue };

    /// <inheritdoc cref="OpenSource(FollowOptions)"/>
    public static EtcdSource OpenSource(this SourceConnection connection) => new(connection) { MaxRevisionBytes = static () => long.MaxValue };
}
