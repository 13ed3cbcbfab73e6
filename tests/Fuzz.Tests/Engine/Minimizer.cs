namespace WebEtcd.Fuzz.Tests.Engine;

/// <summary>Makes inputs fewer and shorter.</summary>
internal static class Minimizer
{
    /// <summary>Removes parts of an input, first large ones, for as long as it keeps a property.</summary>
    public static byte[] Shorten(byte[] input, Func<byte[], bool> hasProperty)
    {
        for (int length = Math.Max(1, input.Length / 2); length > 0; length /= 2)
        {
            for (int at = 0; at + length <= input.Length;)
            {
                byte[] shorter = [.. input.AsSpan(0, at), .. input.AsSpan(at + length)];
                (input, at) = hasProperty(shorter) ? (shorter, at) : (input, at + length);
            }
        }

        return input;
    }

    /// <summary>Returns few and short inputs that reach the same edges as all of them.</summary>
    public static List<byte[]> Select(IEnumerable<byte[]> inputs, Func<byte[], HashSet<int>> edgesOf)
    {
        List<(byte[] Input, HashSet<int> Edges)> left = [.. inputs.Select(input => (input, edgesOf(input)))];
        List<byte[]> selected = [];
        while (left.RemoveAll(each => each.Edges.Count == 0) >= 0 && left.Count > 0)
        {
            (byte[] best, HashSet<int> edges) = left.MaxBy(each => each.Edges.Count / (each.Input.Length + 50.0));
            selected.Add(Shorten(best, shorter => edgesOf(shorter).IsSupersetOf(edges)));
            int[] reached = [.. edges];
            left.ForEach(each => each.Edges.ExceptWith(reached));
        }

        return selected;
    }
}
