using Google.Protobuf;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>For writes that must not overwrite what others have changed since a key was read.</summary>
public static class ConditionalWrites
{
    /// <summary>Returns a comparison that succeeds if the key was last written at this revision. With revision 0, it succeeds if the key does not exist.</summary>
    public static Compare CompareRevision(ByteString key, long revision) =>
        new() { Key = key, Target = Compare.Types.CompareTarget.Mod, Result = Compare.Types.CompareResult.Equal, ModRevision = revision };
}
