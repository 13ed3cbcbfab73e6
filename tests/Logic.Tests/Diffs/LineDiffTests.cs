using WebEtcd.Logic.Diffs;
using WebEtcd.Logic.Values;

namespace WebEtcd.Logic.Tests.Diffs;

public sealed class LineDiffTests
{
    [Theory]
    [InlineData("a\nb\nc", "a\nx\nc", " a-b+x c")]
    [InlineData("a", "a", " a")]
    [InlineData("a\nb", "b\nc", "-a b+c")]
    [InlineData("one", "two", "-one+two")]
    public void Common_lines_stay(string before, string after, string expected) => Assert.Equal(expected, Show(LineDiff.Of(before, after)));

    [Fact]
    public void Equal_lines_far_from_a_change_are_left_out()
    {
        string[] lines = [.. Enumerable.Range(0, 40).Select(i => $"l{i}")];
        string before = string.Join('\n', lines);
        lines[20] = "changed";
        Assert.Equal("~17 lines are the same l17 l18 l19-l20+changed l21 l22 l23~16 lines are the same", Show(LineDiff.Of(before, string.Join('\n', lines))));
    }

    [Fact]
    public void A_text_that_is_replaced_shows_the_start_of_both_sides_and_counts_the_rest()
    {
        string before = string.Join('\n', Enumerable.Range(0, 1300).Select(i => $"a{i}"));
        string after = string.Join('\n', Enumerable.Range(0, 1200).Select(i => $"b{i}"));
        IReadOnlyList<DiffLine> lines = LineDiff.Of(before, after);
        Assert.Equal((400, 400), (lines.Count(line => line.Kind == DiffKind.Removed), lines.Count(line => line.Kind == DiffKind.Added)));
        Assert.Equal("~900 more lines are removed~800 more lines are added", Show([.. lines.Where(line => line.Kind == DiffKind.Skipped)]));
    }

    [Fact]
    public void Changes_beyond_the_limit_are_counted()
    {
        string Text(string changed) => string.Join('\n', Enumerable.Range(0, 1600).Select(i => i % 2 == 0 ? $"same{i}" : changed + i));
        IReadOnlyList<DiffLine> lines = LineDiff.Of(Text("a"), Text("b"));
        int shown = lines.Count(line => line.Kind is DiffKind.Removed or DiffKind.Added);
        Assert.Equal(new DiffLine(DiffKind.Skipped, $"{1600 - shown} more lines differ"), lines[^1]);
    }

    [Fact]
    public void The_matches_are_a_longest_common_subsequence()
    {
        Random random = new(1);
        string[] Lines() => [.. Enumerable.Range(0, random.Next(12)).Select(_ => $"l{random.Next(4)}")];
        for (int round = 0; round < 2000; round++)
        {
            string[] left = Lines();
            string[] right = Lines();
            int[,] lengths = new int[left.Length + 1, right.Length + 1];
            for (int i = 0; i < left.Length; i++)
            {
                for (int j = 0; j < right.Length; j++)
                {
                    lengths[i + 1, j + 1] = left[i] == right[j] ? lengths[i, j] + 1 : Math.Max(lengths[i, j + 1], lengths[i + 1, j]);
                }
            }

            using var budget = ValueBudget.Open(Interpretation.BudgetBytes);
            (int Index, int Item)[] pairs = [.. LineMatches.Of(LinesOf(left), LinesOf(right), out bool isComplete).Index().Where(pair => pair.Item >= 0)];
            Assert.True(isComplete);
            Assert.Equal(lengths[left.Length, right.Length], pairs.Length);
            Assert.All(pairs, pair => Assert.Equal(left[pair.Index], right[pair.Item]));
            Assert.Equal(pairs.Select(pair => pair.Item).Distinct().Order(), pairs.Select(pair => pair.Item));
        }
    }

    private static TextLines LinesOf(string[] lines) => TextLines.Of(lines.Length == 0 ? null : string.Join('\n', lines));

    private static string Show(IReadOnlyList<DiffLine> lines) =>
        string.Concat(lines.Select(line => (line.Kind switch { DiffKind.Added => "+", DiffKind.Removed => "-", DiffKind.Skipped => "~", _ => " " }) + line.Text));
}
