using WebEtcd.Cli;
using WebEtcd.Shared.Memory;
using WebEtcd.Shared.Values;

namespace WebEtcd.Node.Options;

/// <summary>Reads the value of --memory-limit: a number of bytes, or a number with a unit.</summary>
internal static class MemoryLimitText
{
    public static long Parse(string text)
    {
        long bytes = SizeText.Parse(text) ?? throw new FlagFormatException("must be a size like 512MiB or 2G, or a number of bytes");
        return bytes is 0 or >= Ceilings.MinLimitBytes
            ? bytes
            : throw new FlagFormatException($"must be 0 or at least {Ceilings.MinLimitBytes >> 20}MiB; a number without a unit is bytes");
    }
}
