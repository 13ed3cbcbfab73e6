using WebEtcd.Logic.Formatting;

namespace WebEtcd.Logic.Tests.Formatting;

public sealed class JsonLayoutTests
{
    [Theory]
    [InlineData("""{"a":[1.50,{"b":"x, {\"y\": 1}"}],"c":{},"d":[],"e":"\u00e9\\"}""", "{\n  \"a\": [\n    1.50,\n    {\n      \"b\": \"x, {\\\"y\\\": 1}\"\n    }\n  ],\n  \"c\": {},\n  \"d\": [],\n  \"e\": \"\\u00e9\\\\\"\n}")]
    [InlineData("[]", "[]")]
    [InlineData("12345678901234567890", "12345678901234567890")]
    public void Only_white_space_changes(string compact, string expanded)
    {
        Assert.Equal(expanded, JsonLayout.Expand(compact, int.MaxValue));
        Assert.Equal(expanded, JsonLayout.Expand(expanded, int.MaxValue));
        Assert.Equal(compact, JsonLayout.Compact(expanded));
    }
}
