// Uses the client that csharp.test.ts generates. Each printed line is checked there.
using System;
using System.IO;
using System.Linq;
using System.Net.Http;
using Bazaar;

var client = new Client(new HttpClient()) { BaseUrl = args[0] };

var fish = new NewOrder { Name = "FishCo", Quantity = 3 };
var placed = (await client.PostOrdersAsync("first", null, fish)).Data;
var repeated = (await client.PostOrdersAsync("first", null, fish)).Data;
Console.WriteLine($"order: {placed.TotalMinor}, once: {placed.Number == repeated.Number}");

await client.PostStocksAsync("add", null, new() { Name = "Yacht", PriceMinor = 5_000_000_000, Quantity = 2, MaxPerOrder = 1 });
var yacht = (await client.PatchStocksByNameAsync("Yacht", "restock", null, new() { Delta = 1 })).Data;
Console.WriteLine($"stock: {yacht.Quantity}, limit: {yacht.MaxPerOrder}");

var basket = new NewHold { Lines = [new() { Name = "Yacht", Quantity = 1 }, new() { Name = "FishCo", Quantity = 1 }] };
var hold = (await client.PostHoldsAsync("hold", null, basket)).Data;
Console.WriteLine($"confirmed: {(await client.PostHoldsByIdConfirmAsync(hold.Id, "pay", null, new())).Data.TotalMinor}");

var greedy = new NewOrder { Lines = [new() { Name = "FishCo", Quantity = 5_000 }] };
try
{
    await client.PostOrdersAsync("greedy", null, greedy);
}
catch (ApiException<ErrorReply> refusal)
{
    var error = refusal.Result.Error;
    Console.WriteLine($"{error.Reason}: {error.Available}");
}

var batch = (await client.PostOrdersBatchAsync("batch", null, new() { Orders = [fish, greedy] })).Data;
Console.WriteLine($"batch: {batch.First().Data1.TotalMinor}, {batch.Last().Error.Reason}");

var since = DateTimeOffset.Now.AddDays(-1);
var recent = await client.GetOrdersAsync(null, null, null, null, null, null, since, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null);
Console.WriteLine($"orders: {recent.Data.Count}");

var changes = (await client.GetChangesAsync(null, null, null, null, null, null, null, null, null, null, null, null)).Data;
Console.WriteLine($"{changes.Last().Kind}: {changes.Last().Order.TotalMinor}, over 32 bits: {changes.Last().Position > uint.MaxValue}");

FileParameter Table(string text) => new(new MemoryStream(System.Text.Encoding.UTF8.GetBytes(text)), "table.csv", "text/csv");
var items = Table("name,price,quantity,requires shipping\nLP,20,5,yes\n");
var added = (await client.PostStocksImportAsync(null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, null, items)).Data.Added;
var record = (await client.PostOrdersAsync("record", null, new() { Name = "LP", Quantity = 1 })).Data;
var parcels = (await client.PostToShipImportAsync(null, null, Table($"order,tracking\n{record.Number},DHL 0034\n"))).Data;
Console.WriteLine($"items: {added}, parcels: {parcels.Shipped}");
