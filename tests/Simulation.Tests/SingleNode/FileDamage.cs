using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.SingleNode;

internal enum DamageKind
{
    Missing,
    Older,
    Foreign,
    Flip,
    Zeros,
    ZeroEnd,
    Noise,
    Repeat,
    Cut,
    Empty,
}

/// <summary>One changed file of a data directory.</summary>
/// <param name="Content">Null if the file is missing.</param>
internal sealed record FileDamage(string Path, DamageKind Kind, int Offset, byte[]? Content)
{
    private const int SectorBytes = 512;
    private const int PageBytes = 4096;

    /// <summary>The largest record of the store with such pages.</summary>
    private const int MaxRecordBytes = 1056;

    private static readonly string[] s_families = ["raft.wal.", "raft.wal.", "rev.log.", "rev.log.", "rev.log.", "META", "tables-", "rev.outline.", "scratch-restore"];

    /// <summary>Whether only the end of the WAL may be gone, in a way that no later record reveals.</summary>
    public bool MayShortenLog => IsIn("raft.wal.")
        && (CopiesZeros || Kind is DamageKind.Missing or DamageKind.Older or DamageKind.Zeros or DamageKind.ZeroEnd or DamageKind.Empty);

    /// <summary>Whether zeros reach the end of a page of the store, and are too few to prove that records are lost.</summary>
    public bool MayLookLikePadding => IsIn("rev.log.")
        && Kind is DamageKind.Zeros or DamageKind.ZeroEnd
        && PageBytes - (Offset % PageBytes) is var rest and < MaxRecordBytes
        && !Content.AsSpan(Offset, Math.Min(rest, Content!.Length - Offset)).ContainsAnyExcept((byte)0);

    /// <summary>Whether a repeated sector had only zeros, and has replaced one with data.</summary>
    private bool CopiesZeros { get; init; }

    /// <param name="older">The same directory at an earlier time.</param>
    /// <param name="foreign">The directory of another cluster, after the same requests.</param>
    public static FileDamage Draw(Random random, SimulatedDisk disk, SimulatedDisk older, SimulatedDisk foreign)
    {
        while (true)
        {
            if (disk.Named(s_families[random.Next(s_families.Length)]) is not { Length: > 0 } paths)
            {
                continue;
            }

            string path = paths[random.Next(paths.Length)];
            byte[] intact = disk.Contents(path);
            var kind = (DamageKind)random.Next(Enum.GetValues<DamageKind>().Length);
            int offset = random.Next(intact.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
            SimulatedDisk source = kind == DamageKind.Older ? older : foreign;

            // The files of the store have no identity.
            bool isPossible = kind is not (DamageKind.Older or DamageKind.Foreign)
                || (source.FileExists(path) && !(kind == DamageKind.Foreign && path.Contains("rev.log.", StringComparison.Ordinal)));
            if (intact.Length == 0 || !isPossible)
            {
                continue;
            }

            offset -= kind is DamageKind.Flip or DamageKind.Cut ? 0 : offset % SectorBytes;
            byte[]? content = kind switch
            {
                DamageKind.Missing => null,
                DamageKind.Older or DamageKind.Foreign => source.Contents(path),
                DamageKind.Empty => [],

                // A cut within the unused end of a page of the WAL cannot be seen.
                DamageKind.Cut => intact[..(intact.AsSpan(0, offset).LastIndexOfAnyExcept((byte)0) + 1)],
                _ => Overwrite(random, intact, kind, offset),
            };
            if (content is null || (!content.AsSpan().SequenceEqual(intact) && (content.Length > 0 || kind == DamageKind.Empty)))
            {
                return new FileDamage(path, kind, offset, content) { CopiesZeros = kind == DamageKind.Repeat && ClearsSector(intact, content!) };
            }
        }
    }

    public override string ToString() => $"{Kind} at {Offset} of {Path}";

    private static bool ClearsSector(byte[] intact, byte[] content) => intact.Chunk(SectorBytes).Zip(content.Chunk(SectorBytes))
        .Any(sector => sector.First.AsSpan().ContainsAnyExcept((byte)0) && !sector.Second.AsSpan().ContainsAnyExcept((byte)0));

    private static byte[] Overwrite(Random random, byte[] intact, DamageKind kind, int offset)
    {
        byte[] content = [.. intact];
        Span<byte> block = content.AsSpan(offset, Math.Min(SectorBytes << random.Next(3), content.Length - offset));
        switch (kind)
        {
            case DamageKind.Flip:
                block[0] ^= (byte)(1 << random.Next(8));
                break;
            case DamageKind.Zeros:
                block.Clear();
                break;
            case DamageKind.ZeroEnd:
                content.AsSpan(offset).Clear();
                break;
            case DamageKind.Noise:
                random.NextBytes(block);
                break;
            default:
                intact.AsSpan(Math.Max(0, offset - SectorBytes), block.Length).CopyTo(block);
                break;
        }

        return content;
    }

    private bool IsIn(string family) => Path.Contains(family, StringComparison.Ordinal);
}
