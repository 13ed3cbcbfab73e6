using WebEtcd.Node.Options;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Following;

/// <summary>Options for a source whose calls have enough time on a busy machine.</summary>
internal static class PatientOptions
{
    public static FollowOptions For(params Uri[] endpoints) => new() { Endpoints = endpoints, ConnectTimeout = Patience.Long };
}
