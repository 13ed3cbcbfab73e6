using WebEtcd.Logic.Search;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Logic.Tests.Search;

public sealed class TextReplacerTests
{
    private static readonly TimeSpan Plenty = TimeSpan.FromMinutes(5);

    [Theory]
    [InlineData("db.old", "$1\\1", false, "db.old DB.OLD dbxold", "$1\\1 $1\\1 dbxold")]
    [InlineData("aa", "a", false, "aaaaa", "aaa")]
    [InlineData("zürich", "", false, "\uFEFFZÜRICH\r\n😀", "\uFEFF\r\n😀")]
    [InlineData(@"db(\d)\.(?<zone>\w+)", "${zone}-${1}0 $0 $$1 $_ $", true, "x DB1.eu y", "x eu-10 DB1.eu $1 $_ $ y")]
    [InlineData("(a)|(b)", "[$2]", true, "ab", "[][b]")]
    [InlineData("(?m)^", "# ", true, "a\nb", "# a\n# b")]
    [InlineData("(?x) a | b # either", "-", true, "a b", "- -")]
    [InlineData("a #", "-", true, "a # a", "- a")]
    [InlineData("dir", @"C:\1", true, "dir", @"C:\1")]
    public void Every_match_is_replaced(string find, string replacement, bool isPattern, string text, string expected) =>
        Assert.Equal(expected, new TextReplacer(find, replacement, isPattern, matchesCase: false, Plenty).Replace(text, 1000, null, default));

    [Theory]
    [InlineData("host=(.*)", "host=$1.org", true)]
    [InlineData("(?m)^host=.*$", "host=cache", true)]
    [InlineData("(?m)^port=80$", "port=81\ntls=on", true)]
    [InlineData("(?m)$", ";", true)]
    [InlineData(@"(?s)^(.*\n)(port.*\n)", "$2$1", true)]
    [InlineData(@"\s+", " $0", true)]
    [InlineData(@"(?m)C:\\run$", "D:", true)]
    [InlineData("db\n\npath", "a\nb", false)]
    public void Windows_line_ends_and_a_byte_order_mark_change_no_match_and_stay(string find, string replacement, bool isPattern)
    {
        const string Text = "host=db\n\npath=C:\\run\nport=80\n";
        TextReplacer replacer = new(find, replacement, isPattern, matchesCase: true, Plenty);
        string expected = replacer.Replace(Text, 1000, null, default)!;

        Assert.NotEqual(Text, expected);
        foreach ((string mark, string end) in new[] { ("", "\r\n"), ("\uFEFF", "\r\n"), ("\uFEFF", "\n") })
        {
            string text = mark + Text.ReplaceLineEndings(end);
            Assert.Equal(mark + expected.ReplaceLineEndings(end), replacer.Replace(text, 1000, new WordChanges(text), default));
        }
    }

    [Theory]
    [InlineData(@"\r", "", true, "\uFEFFa\r\nb", "\uFEFFa\nb")]
    [InlineData(@"\x0d$", "", true, "a\r\n", "a\n")]
    [InlineData("\r\n", "\n", false, "\uFEFFa\r\nb", "\uFEFFa\nb")]
    [InlineData(@"^\ufeff", "", true, "\uFEFFa\r\n", "a\r\n")]
    [InlineData("\uFEFF", "", false, "\uFEFFa", "a")]
    [InlineData("(?m)$", ";", true, "a\r\nb\nc", "a;\r\nb;\nc;")]
    [InlineData("c", "\n", false, "a\r\nb\nc", "a\r\nb\n\n")]
    [InlineData("b", "\r\n", false, "a\r\nb", "a\r\n\r\n")]
    public void A_mark_that_is_named_is_found_and_each_line_keeps_its_own_end(string find, string with, bool isPattern, string text, string expected) =>
        Assert.Equal(expected, new TextReplacer(find, with, isPattern, matchesCase: true, Plenty).Replace(text, 1000, null, default));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_case_can_be_matched(bool isPattern) =>
        Assert.Equal("new Old", new TextReplacer("old", "new", isPattern, matchesCase: true, Plenty).Replace("old Old", 1000, null, default));

    [Theory]
    [InlineData("", "a", "Enter what to find")]
    [InlineData("(", "a", "not a valid regular expression")]
    [InlineData("a)(b", "a", "not a valid regular expression")]
    [InlineData("((a{1000}){1000}){1000}", "a", "too large")]
    [InlineData(@"(a)\1", "a", "backreference")]
    [InlineData("(a)", "$10", "no group for $10")]
    [InlineData("a", "${HOME}", "no group for ${HOME}")]
    [InlineData("(a)", @"\1", "write $1")]
    public void A_doubtful_pattern_or_replacement_is_refused(string find, string replacement, string reason)
    {
        EtcdException refusal = Assert.Throws<EtcdException>(() => new TextReplacer(find, replacement, isPattern: true, matchesCase: false, Plenty));
        Assert.Contains(reason, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".*[^a]|a", "b")]
    [InlineData("(a|aa)+b|a", "$1")]
    public void A_pattern_that_would_take_hours_is_stopped(string find, string replacement)
    {
        TextReplacer replacer = new(find, replacement, isPattern: true, matchesCase: true, TimeSpan.FromMilliseconds(100));
        EtcdException refusal = Assert.Throws<EtcdException>(() => replacer.Replace(new string('a', 1_000_000), int.MaxValue, null, default));
        Assert.Contains("takes too long", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_groups_of_a_very_long_match_are_refused()
    {
        TextReplacer replacer = new("(((((((((.)))))))))*", "$1", isPattern: true, matchesCase: true, Plenty);
        EtcdException refusal = Assert.Throws<EtcdException>(() => replacer.Replace(new string('a', 1_400_000), int.MaxValue, null, default));
        Assert.Contains("too long for the groups", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(".*a.{300}")]
    [InlineData(".*a.{300}$")]
    public void A_pattern_with_a_very_large_automaton_is_matched_to_its_end(string find) =>
        Assert.Equal("b", new TextReplacer(find, "b", isPattern: true, matchesCase: true, Plenty).Replace(new string('a', 3000), 3000, null, default));

    [Theory]
    [InlineData("(){20000000}a", "b$1", "a", "b")]
    [InlineData("^(.*)old(.*)$", "$2new$1", "a old b", " bnewa ")]
    public void Groups_take_little_memory(string find, string replacement, string text, string expected)
    {
        TextReplacer replacer = new(find, replacement, isPattern: true, matchesCase: true, Plenty);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal(expected, replacer.Replace(text, 1000, null, default));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 10_000_000);
    }

    [Fact]
    public void A_long_match_takes_little_memory()
    {
        TextReplacer replacer = new(".+", "b", isPattern: true, matchesCase: true, Plenty);
        string text = new('a', 100_000);
        long before = GC.GetAllocatedBytesForCurrentThread();
        Assert.Equal("b", replacer.Replace(text, 1000, null, default));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 20_000_000);
    }

    [Fact]
    public void A_result_cannot_outgrow_its_limit()
    {
        TextReplacer replacer = new(".+", string.Concat(Enumerable.Repeat("$0", 4000)), isPattern: true, matchesCase: true, Plenty);
        Assert.Null(replacer.Replace(new string('a', 1_000_000), 2_000_000, null, default));
    }
}
