using Google.Protobuf;
using WebEtcd.Shared.Values;

namespace WebEtcd.StateMachine.Mvcc;

/// <summary>Decodes the origin of a log entry by the same rules as the recorded origins of changes.</summary>
public static class EntryOrigins
{
    /// <param name="user">The authenticated user, or empty.</param>
    /// <returns>The origin, without a time.</returns>
    public static ChangeOrigin Decode(ByteString encoded, string user) => OriginLog.OriginOf(OriginLog.RowOf(encoded, user), timeMs: 0);
}
