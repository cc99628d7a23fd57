/** Test helpers that write a list of product variants as a file, in each of the formats that an import can read. */

export interface Variant {
  readonly product: number;
  /** The variant's id, which also serves as its price. */
  readonly id: number;
  /** The variant's size. It is empty for a product without variants. */
  readonly size: string;
  readonly sku: string;
  title: string;
  units: number;
}

/**
 * A template for one file format. In its rows, a placeholder such as `$title` stands for that field of the variant.
 * `$first` is the title in a product's first row, and empty in the others.
 */
export interface FileFormat {
  readonly name: string;
  readonly headings: string;
  readonly row: string;
  /** The template for the product's own row, in formats that put one above its variants. */
  readonly parent?: string;
  /** The row of a product without variants, if it differs from `row`. */
  readonly single?: string;
  readonly hasNoVariants?: true;
  readonly needsSkus?: true;
  /** Set if the format has no ids, so that only a sku distinguishes a corrected title from a new item. */
  readonly hasNoIds?: true;
  /**
   * The format that the test uses to add the items first. Set only for formats that have just stock counts, and so
   * cannot add items.
   */
  readonly catalog?: FileFormat;
}

export function renderShopFile(
  { headings, row, parent, single = row }: FileFormat,
  variants: readonly Variant[],
): string {
  const lines = [...Map.groupBy(variants, ({ product }) => product).values()].flatMap((all) => {
    const list = all.map(({ sku, size }) => `sku=${sku},size=${size}`).join("|");
    return all.flatMap((variant, i) => {
      const fields: Record<string, unknown> = { ...variant, list, first: i === 0 ? variant.title : "" };
      const rows = variant.size === "" ? [single] : [...(i === 0 && parent ? [parent] : []), row];
      return rows.map((text) => text.replace(/\$([a-z]+)/g, (_, name: string) => String(fields[name])));
    });
  });
  return [headings, ...lines].join("\n");
}

const shopify: FileFormat = {
  name: "shopify-products",
  headings: "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price,Variant Inventory Qty",
  row: "h$product,$first,Size,$size,$sku,$id,$units",
};

const magento: FileFormat = {
  name: "magento-catalog",
  headings: "sku,product_type,product_online,name,price,qty,configurable_variations",
  parent: 'p$product,configurable,1,$title,,,"$list"',
  row: "$sku,simple,1,$title $size,$id,$units,",
  needsSkus: true,
};

export const fileFormats: readonly FileFormat[] = [
  shopify,
  magento,
  {
    name: "table",
    headings: "name,size,sku,price,quantity",
    row: "$title,$size,$sku,$id,$units",
    hasNoIds: true,
  },
  {
    name: "table",
    headings: "name,colour,sku,price,quantity",
    parent: "$title,,,,",
    row: ",$size,$sku,$id,$units",
    single: "$title,,$sku,$id,$units",
    hasNoIds: true,
  },
  {
    name: "table",
    headings: "product,options,sku,price,quantity",
    row: "$title,size=$size,$sku,$id,$units",
    single: "$title,,$sku,$id,$units",
    hasNoIds: true,
  },
  {
    name: "table",
    headings: "name,sku,price,counted",
    row: "$title,$sku,$id,$units",
    hasNoVariants: true,
    hasNoIds: true,
  },
  {
    name: "table",
    headings: "Nombre,Talla,sku,Precio,Cantidad",
    row: "$title,$size,$sku,$id,$units",
    hasNoIds: true,
  },
  {
    name: "table",
    headings: "name,options,sku,price,quantity",
    row: "$title,size=$size,$sku,$id,$units",
    single: "$title,,$sku,$id,$units",
    hasNoIds: true,
  },
  {
    name: "shopify-inventory",
    headings: "Handle,Title,Option1 Value,SKU,Location,Available",
    row: "h$product,$title,$size,$sku,Dock,$units",
    catalog: shopify,
  },
  {
    name: "shopify-inventory",
    headings: "Handle,SKU,HS Code,COO,Title,Option1 Value,Dock",
    row: "h$product,$sku,,,$title,$size,$units",
    catalog: shopify,
  },
  {
    name: "magento-stock-sources",
    headings: "source_code,sku,quantity",
    row: "default,$sku,$units",
    needsSkus: true,
    catalog: magento,
  },
  {
    name: "woocommerce",
    headings: "ID,Type,SKU,Name,Regular price,Stock,Parent,Attribute 1 name,Attribute 1 value(s)",
    parent: "$product,variable,,$title,,,,Size,",
    row: "$id,variation,$sku,$title - $size,$id,$units,id:$product,Size,$size",
    single: "$id,simple,$sku,$title,$id,$units,,,",
  },
  {
    name: "square",
    headings: "Token,Item Name,Variation Name,SKU,Price,Current Quantity Dock",
    row: "T$id,$title,$size,$sku,$id,$units",
  },
  {
    name: "prestashop",
    headings: "Product ID,Name,Reference,Price tax excluded,Quantity",
    row: "$id,$title,$sku,$id,$units",
    hasNoVariants: true,
  },
  {
    name: "vendure",
    headings: "name,slug,optionGroups,optionValues,sku,price,stockOnHand",
    row: "$first,h$product,size,$size,$sku,$id,$units",
    needsSkus: true,
  },
  {
    name: "etsy",
    headings: "TITLE,PRICE,CURRENCY_CODE,QUANTITY,MATERIALS,IMAGE1,SKU",
    row: "$title,$id,,$units,,,$sku",
    hasNoVariants: true,
    hasNoIds: true,
  },
  {
    name: "wix",
    headings: "handleId,fieldType,name,sku,price,inventory,productOptionName1,productOptionDescription1",
    parent: "h$product,Product,$title,,1,,Size,S;M",
    row: "h$product,Variant,,$sku,$id,$units,,$size",
    single: "h$product,Product,$title,$sku,$id,$units,,",
  },
  {
    name: "squarespace",
    headings: "Product ID [Non Editable],Title,SKU,Option Name 1,Option Value 1,Price,Stock",
    row: "h$product,$first,$sku,Size,$size,$id,$units",
  },
  {
    name: "bigcommerce",
    headings: "Item,ID,Name,SKU,Options,Inventory Tracking,Current Stock,Price",
    parent: "Product,$product,$title,,,variant,,1",
    row: "Variant,$id,,$sku,Type=Rectangle|Name=Size|Value=$size,,$units,$id",
    single: "Product,$product,$title,$sku,,product,$units,$id",
  },
  {
    name: "bigcommerce",
    headings: "Item Type,Product ID,Product Name,Product Code/SKU,Price,Current Stock Level",
    parent: "Product,$product,$title,,1,",
    row: "SKU,$id,[RB]Size=$size,$sku,$id,$units",
    single: "Product,$product,$title,$sku,$id,$units",
  },
  {
    name: "lightspeed",
    headings: "handle,sku,name,variant_option_one_name,variant_option_one_value,retail_price,inventory_Dock",
    row: "h$product,$sku,$title,Size,$size,$id,$units",
  },
  {
    name: "loyverse",
    headings: "Handle,SKU,Name,Sold by weight,Option 1 name,Option 1 value,Price [Dock],In stock [Dock]",
    row: "h$product,$sku,$first,N,Size,$size,$id,$units",
  },
  {
    name: "medusa",
    headings:
      "Product Handle,Product Title,Variant Title,Variant SKU,Variant Price USD,Variant Inventory Quantity,Option 1 Name,Option 1 Value",
    row: "h$product,$title,$size,$sku,$id,$units,Size,$size",
  },
];
