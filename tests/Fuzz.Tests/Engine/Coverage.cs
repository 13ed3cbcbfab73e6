using System.Numerics;
using System.Runtime.InteropServices;
using SharpFuzz.Common;

namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>The counters that instrumented code increments for each edge between two of its blocks.</summary>
internal static unsafe class Coverage
{
    public const int Edges = 1 << 16;

    /// <summary>Counts of 1, 2 to 3, 4 to 7 and so on are different features, so that a longer loop counts as progress.</summary>
    public const int FeaturesPerEdge = 8;

    private static Span<byte> Counters => new(Trace.SharedMem, Edges);

    /// <summary>Call it before any instrumented code runs.</summary>
    public static void Start() => Trace.SharedMem = (byte*)NativeMemory.AllocZeroed(Edges);

    /// <summary>Returns the features of a call.</summary>
    public static List<int> Of(Action call)
    {
        Span<byte> counters = Counters;
        counters.Clear();
        Trace.PrevLocation = 0;
        call();
        List<int> features = [];
        for (int edge = 0; counters[edge..].IndexOfAnyExcept((byte)0) is var skipped and >= 0; edge++)
        {
            edge += skipped;
            features.Add((edge * FeaturesPerEdge) + BitOperations.Log2(counters[edge]));
        }

        return features;
    }
}
